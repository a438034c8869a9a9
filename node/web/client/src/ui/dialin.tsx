/** The telephone number and PIN of a room. */
import { useEffect, useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { callLink, fetchDialIn, groupedPin, nearestNumber } from '../rooms/dialin';
import type { DialIn } from '../rooms/model';
import { base } from '../settings/basepath';
import { currentLanguage, t } from '../settings/language';
import { CopyLink } from './copylink';

function useNumber(dialIn: DialIn) {
  const [index, setIndex] = useState(() => nearestNumber(dialIn, navigator.languages));
  const countries = new Intl.DisplayNames([currentLanguage().language, 'en'], { type: 'region' });
  const picker = dialIn.numbers.length > 1 && (
    <select
      aria-label={t('Telephone number')}
      data-testid="dial-in-country"
      value={index}
      onChange={({ currentTarget }) => setIndex(Number(currentTarget.value))}
    >
      {dialIn.numbers.map(({ country, number }, at) => (
        <option key={at} value={at}>
          {`${countries.of(country)} \u2066${number}\u2069`}
        </option>
      ))}
    </select>
  );
  return { number: (dialIn.numbers[index] ?? dialIn.numbers[0]!).number, picker };
}

/** For those who invite others. */
export function CopyDialIn({ dialIn }: { dialIn: DialIn }) {
  const { number, picker } = useNumber(dialIn);
  const pin = `PIN ${groupedPin(dialIn.pin)}`; // also in the label, because a narrow field cuts it off
  return (
    <CopyLink
      name="dial-in"
      label={`${t('By telephone:')} \u2066${pin}\u2069`}
      url={`${number}, ${pin}`}
      action={t('Copy')}
      quiet
    >
      {picker}
    </CopyLink>
  );
}

function CallInstead({ dialIn }: { dialIn: DialIn }) {
  const { number, picker } = useNumber(dialIn);
  return (
    <div class="notice dial-in" data-testid="call-instead">
      <span>{t('You can join by telephone instead:')}</span>
      <a dir="ltr" href={callLink(number, dialIn.pin)} target="_blank" rel="noreferrer">
        {`${number}, PIN ${groupedPin(dialIn.pin)}`}
      </a>
      {picker}
    </div>
  );
}

/** The last answer, which outlasts the page's node. */
let known: DialIn | null = null;

/** @param instead offers a call to a user whose own media does not connect */
export function MeetingDialIn({ meeting, instead = false }: { meeting: Meeting; instead?: boolean }) {
  const [dialIn, setDialIn] = useState(known);
  useEffect(() => {
    fetchDialIn(base(), meeting.room).then(
      (answer) => setDialIn((known = answer ?? known)),
      (error: unknown) => console.warn('no telephone numbers', error),
    );
  }, [meeting]);
  if (!dialIn) return null;
  return instead ? <CallInstead dialIn={dialIn} /> : <CopyDialIn dialIn={dialIn} />;
}
