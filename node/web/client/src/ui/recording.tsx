/** Recordings and live streams: the mark, the question before joining, the menu's items and the host's links. */
import type { ComponentChildren } from 'preact';
import type { Meeting } from '../meeting/meeting';
import { MESSAGES, RIGHTS, type Recording } from '../modules/recording';
import type { RecordingLinks } from '../modules/recordinglinks';
import { t } from '../settings/language';
import { MODES, startOf, type Mode } from '../xmpp/recording';
import { timeOfDay } from './clock';
import { confirm } from './confirm';
import { CopyLink } from './copylink';
import { Dialog } from './dialog';
import { ElapsedTime } from './elapsed';
import { Icon } from './icons';
import type { Action } from './menu';
import { WaitingScreen } from './waiting';

const MARKS = { file: 'REC', stream: 'LIVE' } as const;

export function RecordingMarks({ modules: { recording, broadcast } }: Pick<Meeting, 'modules'>) {
  const mark = (name: string, label: string, text: ComponentChildren) => (
    <span key={name} class={`recording-mark${name === RIGHTS.file && recording.paused.value ? ' paused' : ''}`} data-testid={`${name}-mark`} dir="ltr" role="img" aria-label={label} title={label}>
      {text}
    </span>
  );
  const count = broadcast.viewers.value;
  return (
    <>
      {recording.active.value.map((mode) => {
        const running = recording.describe(mode);
        if (mode === 'file' && recording.paused.value) return mark(RIGHTS.file, running, `${MARKS.file} · ${t('paused')}`);
        if (mode === 'file') return mark(RIGHTS.file, running, <>{MARKS.file}<ElapsedTime elapsed={recording.elapsed.value} /></>);
        return mode === 'broadcast' ? mark(mode, `${running} ${t('Viewers: {count}', { count })}`, `LIVE · ${count}`) : mark(RIGHTS[mode], running, MARKS[mode]);
      })}
    </>
  );
}

export function Consent({ meeting, title }: { meeting: Meeting; title: string }) {
  const facts = meeting.state.recorded.value.map((mode) => t(MESSAGES[mode].running));
  return (
    <WaitingScreen meeting={meeting} title={title} name="consent" urgent text={[...facts, t('If you join, that includes your voice, your video and your name.')].join(' ')}>
      <div class="row">
        <button type="button" class="primary" data-testid="consent-join" onClick={() => meeting.consent()}>
          {t('Join')}
        </button>
        <button type="button" class="secondary" data-testid="consent-leave" onClick={() => void meeting.leave()}>
          {t('Leave')}
        </button>
      </div>
    </WaitingScreen>
  );
}

/** Returns the items of the overflow menu. @param askForDestination opens the StreamPrompt */
export function recordingActions(recording: Recording, askForDestination: () => void): Action[] {
  const starting = { file: t('Start recording'), stream: t('Start live stream') };
  const stopping = { file: t('Stop recording'), stream: t('Stop live stream') };
  const record = (): void => confirm({ title: t('Record the meeting?'), text: t('Everybody is told. You get a link to the recording.'), detail: <LeftOut recording={recording} mode="file" />, label: starting.file, onConfirm: () => void recording.start('file') });
  const stop = (mode: Mode): void => confirm({ title: mode === 'file' ? t('Stop the recording?') : t('Stop the live stream?'), label: stopping[mode], onConfirm: () => void recording.stop(mode) });
  const actions = MODES.flatMap((mode): Action[] => {
    const [feature, active] = [RIGHTS[mode], recording.active.value.includes(mode)];
    const sign = <Icon name={feature} off={active} />;
    if (active) return recording.mayStop(mode) ? [{ name: `stop-${feature}`, label: stopping[mode], feature, sign, act: () => stop(mode) }] : [];
    return recording.mayStart(mode) ? [{ name: `start-${feature}`, label: starting[mode], feature, sign, act: mode === 'file' ? record : askForDestination }] : [];
  });
  if (recording.mayPause()) {
    const paused = recording.paused.value;
    const [name, label, icon] = paused ? (['resume-recording', t('Resume recording'), 'play'] as const) : (['pause-recording', t('Pause recording'), 'pause'] as const);
    actions.unshift({ name, label, feature: RIGHTS.file, sign: <Icon name={icon} />, act: () => void recording.pause(!paused) });
  }
  const { all, shown } = recording.links;
  return all.value.length === 0 ? actions : [...actions, { name: 'recordings', label: t('Recordings'), sign: <Icon name="link" />, act: () => (shown.value = true) }];
}

export function LeftOut({ recording, mode }: { recording: Recording; mode: Mode }) {
  const text = recording.omissions.texts(mode).join(' ');
  return text === '' ? null : (
    <p role="alert" class="problem" data-testid="omissions">
      {text}
    </p>
  );
}

export function LinkList({ links }: { links: RecordingLinks }) {
  if (links.all.value.length === 0) return null;
  return (
    <>
      <p>{t('Anyone with the link can watch the recording.')}</p>
      {links.all.value.map((link) => (
        <CopyLink key={link.id} name="recording" label={t('Recording from {time}', { time: timeOfDay(startOf(link)) })} url={links.url(link)}>
          <a class="secondary" data-testid="recording-open" href={links.url(link)} target="_blank" rel="noreferrer">
            {t('Open')}
          </a>
        </CopyLink>
      ))}
    </>
  );
}

export function LinkDialog({ links }: { links: RecordingLinks }) {
  if (!links.shown.value) return null;
  const close = (): void => void (links.shown.value = false);
  return (
    <Dialog title={t('Recordings')} onClose={close}>
      <LinkList links={links} />
      <button type="button" class="secondary" data-testid="recordings-done" onClick={close}>
        {t('Close')}
      </button>
    </Dialog>
  );
}
