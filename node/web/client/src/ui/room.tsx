/** The meeting screen: tiles, chat, controls and notices. */
import { useEffect, useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { Chat } from './chat';
import { Clock } from './clock';
import { Controls } from './controls';
import { useAutofocus } from './focus';
import { Icon } from './icons';
import { useKeys } from './keys';
import { Participants } from './participants';
import { ReactionAnnouncement } from './reactions';
import { Tiles } from './tiles';
import { Weak } from './weak';
import { playRefused, autoplayBlocked } from './autoplay';
import { t } from '../settings/language';

type Beside = 'chat' | 'people' | '';

export function Room({ meeting, title, measured }: { meeting: Meeting; title: string; measured: string }) {
  const { state } = meeting;
  const [beside, setBeside] = useState<Beside>('');
  const [chatFocused, setChatFocused] = useState(false);
  const [to, setTo] = useState('');
  const [seen, setSeen] = useState(0);
  const heading = useAutofocus<HTMLHeadingElement>();
  useKeys(meeting.devices, meeting.stage);
  const written = state.chat.value.filter(({ own }) => !own).length;
  useEffect(() => {
    if (beside === 'chat') setSeen(written);
  }, [beside, written]);
  const unread = beside === 'chat' ? 0 : written - seen;
  const present = state.participants.value.length + 1;

  const write = (reader: string): void => {
    setTo(reader);
    setChatFocused(true);
    setBeside('chat');
  };
  const close = (): void => {
    setBeside('');
    setChatFocused(false);
    document.getElementById(`${beside}-button`)?.focus();
  };

  return (
    <div class={`room${beside === '' ? '' : ' with-panel'}`} data-phase={state.phase.value}>
      <header>
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        <Clock />
      </header>
      <Notices meeting={meeting} />
      <ReactionAnnouncement meeting={meeting} />
      <Weak meeting={meeting} />
      <main>
        <Tiles meeting={meeting} onWrite={write} />
        {beside === 'people' && <Participants meeting={meeting} onWrite={write} onClose={close} />}
        {beside === 'chat' && <Chat meeting={meeting} to={to} onTo={setTo} focused={chatFocused} onClose={close} />}
      </main>
      <footer>
        <Controls meeting={meeting} measured={measured} />
        <div class="panels">
          <ViewButton meeting={meeting} />
          <PanelButton
            name="people"
            label={t('People: {count}', { count: present })}
            count={present}
            counted="present"
            open={beside === 'people'}
            onClick={() => (beside === 'people' ? close() : setBeside('people'))}
          />
          <PanelButton
            name="chat"
            label={unread > 0 ? t('Chat, {unread} unread', { unread }) : t('Chat')}
            count={unread}
            counted="unread"
            open={beside === 'chat'}
            onClick={() => (beside === 'chat' ? close() : write(to))}
          />
        </div>
      </footer>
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

function Notices({ meeting }: { meeting: Meeting }) {
  const { state, devices } = meeting;
  const reconnecting = state.reconnecting.value;
  const notices = [
    state.unreachable.value,
    state.channelBlocked.value && !reconnecting ? t('No audio or video: the connection to /colibri-ws does not open. A proxy may be blocking WebSockets. Please tell the operator.') : '',
    state.mediaLost.value && !reconnecting && state.unreachable.value === '' ? t('Audio and video are interrupted …') : '',
    state.late.value && state.unreachable.value === '' ? t('No audio or video yet. Reconnecting …') : '',
    state.phase.value === 'joining' && !reconnecting ? t('Joining …') : '',
    state.notice.value,
  ].filter((notice) => notice !== '');
  return (
    <div class="notices" role="status">
      {reconnecting && (
        <p class="banner" data-testid="reconnecting">
          {state.ending.value || t('The connection is interrupted. Reconnecting …')}
        </p>
      )}
      {notices.map((notice) => (
        <p key={notice}>{notice}</p>
      ))}
      {devices.problems.value.map((problem) => (
        <p key={problem} class="problem">
          {problem}
        </p>
      ))}
      {devices.problems.value.length > 0 && (
        <button type="button" class="primary" data-testid="problems-read" onClick={() => devices.forgetProblems()}>
          {t('OK')}
        </button>
      )}
      {autoplayBlocked.value && (
        <button type="button" class="primary" data-testid="sound" onClick={playRefused}>
          {t('Turn on audio')}
        </button>
      )}
    </div>
  );
}
