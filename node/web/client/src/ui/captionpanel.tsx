/** A meeting's captions: the lines below the videos, and the panel with the transcript and the typist's input. */
import { useId, useMemo, useState } from 'preact/hooks';
import { linesShown } from '../captions/display';
import { downloadCaptions } from '../reports/captions';
import { spokenLanguages } from '../captions/languages';
import type { CaptionSession } from '../captions/session';
import type { Typist } from '../captions/typist';
import { CAPTIONS } from '../errors/captions';
import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import { BadgesOf } from './badges';
import { Button, IconButton } from './button';
import { CaptionAnnouncements, CaptionLines } from './captionlines';
import { CaptionSettings } from './captionsettings';
import { Transcript } from './captiontranscript';
import { isComposing } from './composition';
import { confirm } from './confirm';
import { Icon } from './icons';
import { Panel } from './panel';

export function Band({ meeting: { state, modules } }: { meeting: Meeting }) {
  const session = modules.captions.session.value;
  if (!session?.live.value || !linesShown.value) return null;
  const open = state.panel.value === 'captions';
  return (
    <>
      <CaptionLines log={session.log} problems={session.omissions()}>
        {state.features.value.closedcaptions && (
          <button
            type="button"
            class="plain"
            data-testid="captions"
            data-feature="closedcaptions"
            aria-label={t('Transcript')}
            title={t('Transcript')}
            aria-expanded={open}
            onClick={() => session.showPanel(!open)}
          >
            <Icon name="captions" />
          </button>
        )}
      </CaptionLines>
      <CaptionAnnouncements log={session.log} own={state.endpoint.value} />
    </>
  );
}

export function TranscriptDownload({ meeting, compact = false }: { meeting: Meeting; compact?: boolean }) {
  const { state, modules, title } = meeting;
  const captions = modules.captions.session.value?.log.all.value ?? [];
  if (captions.length === 0 || !state.features.value.closedcaptions) return null;
  const save = (): void => downloadCaptions(title.peek(), captions, state.logins.peek());
  const label = t('Download the transcript');
  if (compact) return <IconButton name="transcript-download" icon="download" label={label} onClick={save} />;
  return (
    <button type="button" class="secondary" data-testid="transcript-download" onClick={save}>
      {label}
    </button>
  );
}

export function CaptionsPanel({ meeting, onClose }: { meeting: Meeting; onClose: () => void }) {
  const { state, modules } = meeting;
  const [configuring, setConfiguring] = useState(false);
  const session = modules.captions.session.value;
  const configure = (): void => setConfiguring(true);
  const tools = (
    <>
      <TranscriptDownload meeting={meeting} compact />
      <IconButton name="caption-settings" icon="devices" label={t('Caption settings')} onClick={configure} />
    </>
  );
  return (
    <Panel title={t('Captions')} name="captions" onClose={onClose} tools={tools}>
      {session && (
        <>
          <div class="caption-tools">
            <p role="status" data-testid="captions-status">
              {describe(meeting, session).join(' ')}
            </p>
            <Switches meeting={meeting} session={session} configure={configure} />
            {(modules.captions.automatic.value || mayStart(meeting) || session.appointed.value) && (
              <SpokenLanguage meeting={meeting} />
            )}
          </div>
          <Transcript
            captions={session.log.all.value}
            marks={({ name, mark }) => <BadgesOf state={state} name={name} mark={mark} />}
          />
          {session.appointed.value && <TypistInput typist={session.typist} />}
          {configuring && <CaptionSettings meeting={meeting} session={session} onClose={() => setConfiguring(false)} />}
        </>
      )}
    </Panel>
  );
}

function mayStart({ state, modules }: Meeting): boolean {
  return state.moderator.value && !state.encrypted.value && modules.captions.status.value['available'] === true;
}

function describe(meeting: Meeting, session: CaptionSession): string[] {
  const { state, modules } = meeting;
  const { automatic } = modules.captions;
  const alone = state.session.value === 'none' && state.participants.value.length === 0;
  const explainTypedOnly = state.encrypted.value ? CAPTIONS.captions_encrypted : CAPTIONS.captions_not_offered;
  return [
    automatic.value && t('Automatic captions are on.'),
    !session.live.value && t('Captions are off.'),
    !automatic.value && (state.encrypted.value || (state.moderator.value && !mayStart(meeting))) && explainTypedOnly(),
    session.live.value && !automatic.value && alone && t('Captions begin when somebody else has joined.'),
    !session.served.value && state.asksForCaptions.value && t('You have asked the moderators for captions.'),
    state.moderator.value && session.describeAskers(),
    ...session.omissions(),
  ].filter((text): text is string => Boolean(text));
}

function Switches({
  meeting,
  session,
  configure,
}: {
  meeting: Meeting;
  session: CaptionSession;
  configure: () => void;
}) {
  const { state, modules } = meeting;
  const { captions } = modules;
  if (!state.moderator.value) {
    const asks = state.asksForCaptions;
    return session.served.value ? null : (
      <Button name="captions-ask" primary={!asks.value} onClick={() => session.ask(!asks.value)}>
        {asks.value ? t('Withdraw the request') : t('Ask for captions')}
      </Button>
    );
  }
  const on = captions.automatic.value;
  const start = (): void =>
    confirm({
      title: t('Start automatic captions'),
      text: t("Everybody's speech goes to the operator's speech server. Everybody is told."),
      label: t('Start automatic captions'),
      onConfirm: () => void captions.request('start'),
    });
  return (
    <>
      {(on || mayStart(meeting)) && (
        <Button
          name={on ? 'captions-stop' : 'captions-start'}
          primary={!on}
          onClick={on ? () => captions.request('stop') : start}
        >
          {on ? t('Stop automatic captions') : t('Start automatic captions')}
        </Button>
      )}
      {!session.live.value && (
        <Button name="captions-typed" onClick={configure}>
          {t('Typed captions')}
        </Button>
      )}
    </>
  );
}

function SpokenLanguage({ meeting: { modules } }: { meeting: Meeting }) {
  const id = useId();
  const { captions } = modules;
  const current = captions.language.value;
  const offered = useMemo(() => spokenLanguages(current), [current]);
  return (
    <div>
      <label for={id}>{t('The language that you speak')}</label>
      <select
        id={id}
        data-testid="spoken-language"
        value={current}
        onChange={({ currentTarget }) => captions.chooseLanguage(currentTarget.value)}
      >
        {offered.map(({ tag, name }) => (
          <option key={tag} value={tag} lang={tag}>
            {name}
          </option>
        ))}
      </select>
    </div>
  );
}

function TypistInput({ typist }: { typist: Typist }) {
  const id = useId();
  const key = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || isComposing(event)) return;
    event.preventDefault();
    typist.finish();
  };
  return (
    <div class="caption-tools">
      <label for={id}>{t('Everybody sees what you type here at once. Enter ends a line.')}</label>
      <textarea
        id={id}
        data-testid="caption-input"
        rows={2}
        dir="auto"
        enterkeyhint="send"
        value={typist.draft.value}
        onInput={({ currentTarget }) => typist.edit(currentTarget.value)}
        onKeyDown={key}
      />
      <p role="alert" class={typist.problem.value === '' ? 'hidden' : 'problem'} data-testid="caption-refused">
        {typist.problem.value}
      </p>
    </div>
  );
}
