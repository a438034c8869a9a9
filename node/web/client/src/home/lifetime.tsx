/** The choice of how long a link to a recording lasts. */
import type { OwnedRecording } from '../rooms/model';
import { t } from '../settings/language';
import { locales } from '../settings/languagechoice';
import { Field } from './fields';

const HOUR = 3_600;
const OFFERS = [HOUR, ...[1, 7, 30, 90, 180, 365].map((days) => days * 24 * HOUR)];

interface Props {
  of: OwnedRecording;
  seconds: number;
  onChange: (seconds: number) => void;
}

export function Lifetime({ of, seconds, onChange }: Props) {
  const all = new Set([...OFFERS, of.link_seconds, of.max_link_seconds]);
  const allowed = [...all].filter((offer) => offer <= of.max_link_seconds);
  allowed.sort((a, b) => a - b);
  return (
    <Field label={t('Valid for')}>
      {(tie) => (
        <select
          {...tie}
          data-testid="share-lifetime"
          value={seconds}
          onChange={({ currentTarget }) => onChange(Number(currentTarget.value))}
        >
          {allowed.map((offer) => (
            <option key={offer} value={offer}>
              {period(offer)}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

/** Returns a span of time in the largest unit that divides it. */
function period(seconds: number): string {
  const units = Object.entries({ day: 86_400, hour: 3_600, minute: 60 });
  const [unit, size] = units.find((entry) => seconds % entry[1] === 0) ?? ['second', 1];
  return (seconds / size).toLocaleString(locales(), { style: 'unit', unit, unitDisplay: 'long' });
}
