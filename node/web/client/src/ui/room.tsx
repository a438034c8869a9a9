/** The meeting screen: tiles, chat, controls and notices. */
import { useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { useBack } from './back';
import { Chat } from './chat';
import { Clock } from './clock';
import { Confirm, Confirmation } from './confirm';
import { Controls } from './controls';
import { useAutofocus } from './focus';
import { useFullScreen } from './fullscreen';
import { Icon } from './icons';
import { useKeys } from './keys';
import { RoomNotices } from './notices';
import { Participants } from './participants';
import { ReactionAnnouncement } from './reactions';
import { Tiles } from './tiles';
import { useWakeLock } from './wakelock';
import { Weak } from './weak';
import { t } from '../settings/language';

export function Room({ meeting, title, measured }: { meeting: Meeting; title: string; measured: string }) {
  const { state, stage, gallery } = meeting;
  const panel = state.panel.value;
  const unread = state.unread.value;
  const present = state.participants.value.length + 1;
  const close = (): void => {
    state.panel.value = '';
    document.getElementById(`${panel}-button`)?.focus();
  };
  const toggle = (name: 'people' | 'chat') => (): void => {
    if (panel === name) close();
    else state.panel.value = name;
  };

  const heading = useAutofocus<HTMLHeadingElement>();
  const [leaving, setLeaving] = useState(false);
  useKeys(meeting.local.devices, { toggle: () => stage.toggle(), pinAt: (position) => gallery.pinAt(position) });
  useWakeLock();
  useBack(!leaving, () => setLeaving(true));
  useBack(panel !== '', close);
  const idle = useFullScreen(gallery);

  return (
    <div class={`room${panel === '' ? '' : ' with-panel'}${gallery.fullScreen.value ? ' full' : ''}${idle ? ' idle' : ''}`} data-phase={state.phase.value}>
      <header>
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        <Clock />
      </header>
      <RoomNotices meeting={meeting} />
      <ReactionAnnouncement meeting={meeting} />
      <Weak meeting={meeting} />
      <main>
        <Tiles meeting={meeting} />
        {panel === 'people' && <Participants meeting={meeting} onClose={close} />}
        {panel === 'chat' && <Chat meeting={meeting} onClose={close} />}
      </main>
      <footer>
        <Controls meeting={meeting} measured={measured} />
        <div class="panels">
          <ViewButton meeting={meeting} />
          <PanelButton name="people" label={t('People: {count}', { count: present })} count={present} counted="present" open={panel === 'people'} onClick={toggle('people')} />
          <PanelButton
            name="chat"
            label={unread > 0 ? t('Chat, {unread} unread', { unread }) : t('Chat')}
            count={unread}
            counted="unread"
            open={panel === 'chat'}
            onClick={toggle('chat')}
          />
        </div>
      </footer>
      <Confirmation />
      {leaving && <Confirm title={t('Leave the meeting?')} label={t('Leave')} onConfirm={() => void meeting.leave()} onClose={() => setLeaving(false)} backCloses={false} />}
    </div>
  );
}

function ViewButton({ meeting: { stage } }: { meeting: Meeting }) {
  return (
    <button
      type="button"
      class="round"
      data-testid="view"
      aria-label={t('Speaker view')}
      title={t('Speaker view (W)')}
      aria-pressed={stage.on.value}
      onClick={() => stage.toggle()}
    >
      <Icon name="speaker" />
    </button>
  );
}

interface PanelButton {
  name: 'people' | 'chat';
  label: string;
  /** shown in a badge beside the icon unless it is 0 */
  count: number;
  /** what is counted */
  counted: 'present' | 'unread';
  open: boolean;
  onClick(): void;
}

function PanelButton({ name, label, count, counted, open, onClick }: PanelButton) {
  return (
    <button id={`${name}-button`} type="button" class="round" data-testid={name} aria-label={label} title={label} aria-expanded={open} onClick={onClick}>
      <Icon name={name} />
      {count > 0 && (
        <span class="badge" data-testid={counted}>
          {count > 99 ? '99+' : count}
        </span>
      )}
    </button>
  );
}
