/** The side panels and their buttons. */
import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import { Icon } from './icons';
import { lazy } from './lazy';

const BreakoutPanel = lazy(async () => (await import('./breakout')).BreakoutPanel);
const CaptionsPanel = lazy(async () => (await import('./captionpanel')).CaptionsPanel);
const Chat = lazy(async () => (await import('./chat')).Chat);
const Participants = lazy(async () => (await import('./participants')).Participants);
const HostControls = lazy(async () => (await import('./hostcontrols')).HostControls);
const PollsPanel = lazy(async () => (await import('./polls')).PollsPanel);
const QuestionsPanel = lazy(async () => (await import('./questions')).QuestionsPanel);

const PANELS = { captions: CaptionsPanel, questions: QuestionsPanel, people: Participants, chat: Chat, polls: PollsPanel, breakout: BreakoutPanel, host: HostControls };

export function OpenPanel({ meeting }: { meeting: Meeting }) {
  const name = meeting.state.panel.value;
  if (name === '') return null;
  const Panel = PANELS[name];
  return <Panel meeting={meeting} onClose={() => closePanel(meeting)} />;
}

/** A panel without a button of its own was opened from the overflow menu. */
export function closePanel({ state: { panel } }: Meeting): void {
  const button = document.getElementById(`${panel.value}-button`) ?? document.getElementById('more-button');
  panel.value = '';
  button?.focus();
}

export function PanelButtons({ meeting }: { meeting: Meeting }) {
  const { state, modules: { polls, lobby } } = meeting;
  const present = state.participants.value.length + 1;
  const waiting = lobby.guests.value.length;
  const people = t('People: {count}', { count: present });
  const [unread, unseen] = [state.unread.value, polls.unread.value];
  const features = state.features.value;
  return (
    <>
      {features.polls && polls.all.value.length > 0 && <PanelButton meeting={meeting} name="polls" label={unseen > 0 ? t('Polls, {count} new', { count: unseen }) : t('Polls')} count={unseen} counted="polls-unread" />}
      {features['participants-pane'] && (
        <PanelButton
          meeting={meeting}
          name="people"
          label={waiting > 0 ? `${people}. ${t('In the lobby: {count}', { count: waiting })}` : people}
          count={waiting || present}
          counted={waiting > 0 ? 'lobby-count' : 'present'}
        />
      )}
      {features.chat && <PanelButton meeting={meeting} name="chat" label={unread > 0 ? t('Chat, {unread} unread', { unread }) : t('Chat')} count={unread} counted="unread" />}
    </>
  );
}

interface PanelButton {
  meeting: Meeting;
  name: 'people' | 'chat' | 'polls';
  label: string;
  /** shown in a badge beside the icon unless it is 0 */
  count: number;
  /** what is counted */
  counted: 'present' | 'lobby-count' | 'unread' | 'polls-unread';
}

function PanelButton({ meeting, name, label, count, counted }: PanelButton) {
  const { panel } = meeting.state;
  const open = panel.value === name;
  return (
    <button id={`${name}-button`} type="button" class="round" data-testid={name} data-feature={name === 'people' ? 'participants-pane' : name} aria-label={label} title={label} aria-expanded={open} onClick={() => (open ? closePanel(meeting) : (panel.value = name))}>
      <Icon name={name} />
      {count > 0 && (
        <span class={`badge ${counted}`} data-testid={counted}>
          {count > 99 ? '99+' : count}
        </span>
      )}
    </button>
  );
}
