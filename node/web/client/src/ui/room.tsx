/** The meeting screen: tiles, chat, controls and notices. */
import { useEffect, useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { useBack } from './back';
import { CaptionBand, CaptionsMark } from './captions';
import { Clock } from './clock';
import { Confirm, Confirmation } from './confirm';
import { Controls } from './controls';
import { EncryptionMark } from './encryption';
import { useAutofocus } from './focus';
import { useFullScreen } from './fullscreen';
import { Icon } from './icons';
import { useKeys } from './keys';
import { lazy } from './lazy';
import { RoomNotices } from './notices';
import { closePanel, OpenPanel, PanelButtons } from './panels';
import { ReactionAnnouncement } from './reactions';
import { LinkDialog, RecordingMarks } from './recording';
import { LeaveRunning, leavesRunning, useUnloadQuestion } from './running';
import { Tiles } from './tiles';
import { useVisibleArea } from './visiblearea';
import { useWakeLock } from './wakelock';
import { Weak } from './weak';
import { t } from '../settings/language';

const BreakoutBar = lazy(async () => (await import('./breakoutbar')).BreakoutBar);
const Interpretation = lazy(async () => (await import('./interpretation')).Interpretation);

export function Room({ meeting, title, measured }: { meeting: Meeting; title: string; measured: string }) {
  const { state, stage, gallery } = meeting;
  const panel = state.panel.value;
  const heading = useAutofocus<HTMLHeadingElement>();
  const [leaving, setLeaving] = useState<'' | 'plain' | 'running'>('');
  useKeys(meeting.local.devices, { toggle: () => stage.toggle(), pinAt: (position) => gallery.pinAt(position) });
  useWakeLock();
  useVisibleArea();
  useUnloadQuestion(meeting);
  useBack(leaving === '', () => setLeaving(leavesRunning(meeting) ? 'running' : 'plain'));
  useBack(panel !== '', () => closePanel(meeting));
  const demoted = panel === 'host' && !state.moderator.value;
  useEffect(() => {
    if (demoted) closePanel(meeting);
  }, [meeting, demoted]);
  const idle = useFullScreen(gallery);

  return (
    <div class={`room${panel === '' ? '' : ' with-panel'}${gallery.fullScreen.value ? ' full' : ''}${idle ? ' idle' : ''}`} data-phase={state.phase.value}>
      <header>
        <h1 ref={heading} tabIndex={-1} dir="auto">
          {title}
        </h1>
        <EncryptionMark meeting={meeting} />
        <RecordingMarks modules={meeting.modules} />
        <CaptionsMark meeting={meeting} />
        {(state.interpreters.value.length > 0 || meeting.modules.interpretation.open.value) && <Interpretation meeting={meeting} />}
        <Clock />
      </header>
      <RoomNotices meeting={meeting} />
      <ReactionAnnouncement meeting={meeting} />
      {(meeting.modules.breakout.away.value || meeting.modules.breakout.rooms.value.length > 0) && <BreakoutBar meeting={meeting} />}
      <Weak meeting={meeting} />
      <main>
        <Tiles meeting={meeting} />
        <OpenPanel meeting={meeting} />
      </main>
      <CaptionBand meeting={meeting} />
      <footer>
        <Controls meeting={meeting} measured={measured} />
        <div class="panels">
          {state.features.value.tileview && <ViewButton meeting={meeting} />}
          <PanelButtons meeting={meeting} />
        </div>
      </footer>
      <Confirmation />
      <LinkDialog links={meeting.modules.recording.links} />
      {leaving === 'running' && <LeaveRunning meeting={meeting} onClose={() => setLeaving('')} backCloses={false} />}
      {leaving === 'plain' && <Confirm title={t('Leave the meeting?')} label={t('Leave')} onConfirm={() => void meeting.leave()} onClose={() => setLeaving('')} backCloses={false} />}
    </div>
  );
}

function ViewButton({ meeting: { stage } }: { meeting: Meeting }) {
  return (
    <button
      type="button"
      class="round"
      data-testid="view"
      data-feature="tileview"
      aria-label={t('Speaker view')}
      title={t('Speaker view (W)')}
      aria-pressed={stage.on.value}
      onClick={() => stage.toggle()}
    >
      <Icon name="speaker" />
    </button>
  );
}
