/** The button beside the meeting's name while there are interpreters, and its dialog. */
import { useId, useMemo, useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import type { Listening } from '../modules/listening';
import { t } from '../settings/language';
import { languageName, namedLanguages } from '../settings/languagenames';
import { endonym } from '../settings/locale';
import { nameOrDefault } from '../state/names';
import type { State } from '../state/state';
import { Button } from './button';
import { Checkbox } from './checkbox';
import { Dialog } from './dialog';
import { Rule } from './hostcontrols';
import { Icon } from './icons';
import { Problem } from './problem';

export function Interpretation({ meeting: { state, modules } }: { meeting: Meeting }) {
  const { interpretation } = modules;
  const listening = interpretation.listening.value;
  if (!listening) return null;
  const offered = listening.offered.value.length > 0;
  const own = listening.own.value;
  const close = (): void => interpretation.show(false);
  return (
    <>
      {offered && (
        <button
          type="button"
          class={`${own ? 'primary' : 'secondary'} interpretation-mark`}
          data-testid="interpretation"
          title={t('Interpretation')}
          aria-haspopup="dialog"
          onClick={() => interpretation.show(true)}
        >
          <Icon name="globe" />
          <span>{describe(listening)}</span>
        </button>
      )}
      {interpretation.open.value && (
        <Dialog title={t('Interpretation')} name="interpretation" onClose={close}>
          {own && (
            <Rule
              name="take-floor"
              label={t('Speak to everybody for now')}
              on={own.floor}
              set={(on) => listening.takeFloor(on)}
            />
          )}
          {offered && <Choice listening={listening} />}
          {state.moderator.value && <Assignments state={state} listening={listening} />}
          <button type="button" class="primary" data-testid="interpretation-done" onClick={close}>
            {t('Done')}
          </button>
        </Dialog>
      )}
    </>
  );
}

function describe({ own: { value: own }, language: { value: language } }: Listening): string {
  if (own?.floor) return t('Everybody hears you');
  if (own) return t('Interpreting: {language}', { language: languageName(own.language) });
  return language === '' ? t('Interpretation') : endonym(language);
}

/** A listener may not read the page's language, so each language has its own name first. */
function Choice({ listening }: { listening: Listening }) {
  const group = useId();
  const chosen = listening.language.value;
  const isSilent = chosen !== '' && !listening.interpreted.value;
  return (
    <fieldset>
      <legend>{t('Listen to')}</legend>
      {['', ...listening.offered.value].map((tag) => (
        <label key={tag} class="check">
          <input
            type="radio"
            name={group}
            data-testid={`listen-${tag || 'floor'}`}
            checked={tag === chosen}
            onChange={() => listening.choose(tag)}
          />
          {tag === '' ? t('Original audio') : <BothNames tag={tag} />}
        </label>
      ))}
      <Checkbox name="mute-floor" label={t('Mute the original audio during interpretation')} on={listening.muteFloor} />
      <p class="hint" role="status" data-testid="not-interpreted">
        {isSilent && t('Nobody is interpreting right now, so you hear the original audio.')}
      </p>
    </fieldset>
  );
}

function BothNames({ tag }: { tag: string }) {
  const [own, ours] = [endonym(tag), languageName(tag)];
  return (
    <span>
      <bdi lang={tag}>{own}</bdi>
      {own.toLowerCase() !== ours.toLowerCase() && ` · ${ours}`}
    </span>
  );
}

function Assignments({ state, listening }: { state: State; listening: Listening }) {
  const languages = useMemo(namedLanguages, []);
  const [[person, language], select] = useState(['', '']);
  const [problem, setProblem] = useState('');
  const endpoints = [state.endpoint.value, ...state.participants.value.map(({ id }) => id)];
  const names = new Map(endpoints.map((id) => [state.named(id).mark?.person ?? id, label(state, id)]));
  const assign = async (event: Event): Promise<void> => {
    event.preventDefault();
    const refusal = await listening.assign(person, language);
    setProblem(refusal);
    if (refusal === '') select(['', language]);
  };
  return (
    <form onSubmit={(event) => void assign(event)}>
      <fieldset>
        <legend>{t('Interpreters')}</legend>
        <p class="hint">
          {t('Several can share a language and take turns. Recordings, broadcasts and captions leave them out.')}
        </p>
        {state.interpreters.value.map((interpreter) => {
          const name = names.get(interpreter.person) ?? t('Participant who has left');
          return (
            <div key={interpreter.person} class="assignment" data-testid="interpreter">
              <span>
                <bdi>{name}</bdi> · {languageName(interpreter.language)}
              </span>
              <Button
                name="unassign"
                label={t('Remove as interpreter: {name}', { name })}
                onClick={() => listening.unassign(interpreter.person)}
              >
                {t('Remove')}
              </Button>
            </div>
          );
        })}
        <div class="assignment">
          <Picker
            name="interpreter-person"
            label={t('Participant')}
            options={[...names].sort(([, a], [, b]) => a.localeCompare(b))}
            value={person}
            onChange={(value) => select([value, language])}
          />
          <Picker
            name="interpreter-language"
            label={t('Language')}
            options={languages.map(({ tag, name }) => [tag, name])}
            value={language}
            onChange={(value) => select([person, value])}
          />
          <Button name="assign">{t('Add')}</Button>
        </div>
        <Problem text={problem} />
      </fieldset>
    </form>
  );
}

/** Returns a participant's name, with the tag that tells namesakes apart. */
function label(state: State, endpoint: string): string {
  const named = state.named(endpoint);
  return `${nameOrDefault(named.name, endpoint)} ${state.badge(named).tag}`.trim();
}

interface Picker {
  /** data-testid */
  name: string;
  label: string;
  options: (readonly [value: string, text: string])[];
  value: string;
  onChange: (value: string) => void;
}

function Picker({ name, label: text, options, value, onChange }: Picker) {
  return (
    <label>
      {text}
      <select required data-testid={name} value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        <option value="" />
        {options.map(([key, option]) => (
          <option key={key} value={key}>
            {option}
          </option>
        ))}
      </select>
    </label>
  );
}
