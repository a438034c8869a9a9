/** The notices over the page. Screen readers announce each one when it appears. */
import type { ComponentChildren } from 'preact';
import type { Meeting } from '../meeting/meeting';
import type { Notice, NoticeAction, Notices } from '../notices/notices';
import { t } from '../settings/language';
import { autoplayBlocked, playRefused } from './autoplay';
import { Badges } from './badges';
import { DialInOffer } from './dialinoffer';
import { Icon } from './icons';

export function NoticeList({ notices, children }: { notices: Notices; children?: ComponentChildren }) {
  return (
    <div class="notices" role="status" aria-atomic="false">
      {children}
      {notices.shown.value.map((notice) => (
        <Item key={notice.topic} notice={notice} notices={notices} />
      ))}
    </div>
  );
}

function Item({ notice, notices }: { notice: Notice; notices: Notices }) {
  const { topic, text, badge, action, alternative, duration } = notice;
  const hold = (): void => notices.stopTimer(notice);
  const release = (): void => notices.restartTimer(notice);
  const onDismiss = (): void => notices.dismiss(topic);
  const act = ({ run }: NoticeAction): void => {
    onDismiss();
    run();
  };
  return (
    <div class="notice" data-notice={topic} onFocusIn={hold} onFocusOut={release}>
      <span key={text}>
        {badge && <Badges badge={badge} />}
        {text}
      </span>
      <div class="notice-buttons">
        {action && (
          <button type="button" class="primary" data-testid="notice-action" onClick={() => act(action)}>
            {action.label}
          </button>
        )}
        {alternative && (
          <button type="button" class="secondary" data-testid="notice-alternative" onClick={() => act(alternative)}>
            {alternative.label}
          </button>
        )}
        {duration !== undefined && (
          <button type="button" class="plain" data-testid="notice-close" aria-label={t('Close')} title={t('Close')} onClick={onDismiss}>
            <Icon name="close" />
          </button>
        )}
      </div>
    </div>
  );
}

/** Adds the conditions of the meeting, which are shown for as long as they last. */
export function RoomNotices({ meeting }: { meeting: Meeting }) {
  const { state, notices, local: { devices } } = meeting;
  const reconnecting = state.reconnecting.value;
  const unreadable = new Set(state.unreadable.value.values());
  const conditions = [
    state.unreachable.value,
    state.channelBlocked.value && !reconnecting ? t('No audio or video: the connection to /colibri-ws does not open. A proxy may be blocking WebSockets. Please tell the operator.') : '',
    state.mediaLost.value && !reconnecting && state.unreachable.value === '' ? t('Audio and video are interrupted …') : '',
    state.late.value && state.unreachable.value === '' ? t('No audio or video yet. Reconnecting …') : '',
    unreadable.has('jitsi') ? t("Some participants use Jitsi's end-to-end encryption, which this page cannot decrypt. You can neither hear nor see them until they turn it off.") : '',
    unreadable.has('foreign') ? t('Some participants do not have the key of your link. You cannot hear or see each other, and they cannot read the chat.') : '',
    state.phase.value === 'joining' && !reconnecting ? t('Joining …') : '',
  ].filter((condition) => condition !== '');
  return (
    <NoticeList notices={notices}>
      {reconnecting && (
        <p class="notice banner" data-testid="reconnecting">
          {state.ending.value || t('The connection is interrupted. Reconnecting …')}
        </p>
      )}
      {conditions.map((condition) => (
        <p key={condition} class="notice">
          {condition}
        </p>
      ))}
      {(state.unreachable.value !== '' || state.channelBlocked.value) && <DialInOffer meeting={meeting} instead />}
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
    </NoticeList>
  );
}
