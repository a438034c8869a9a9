/** Why the user may not enter a meeting, or stay in it. */
import { t } from '../settings/language';
import { explainThrottling, type Texts } from './texts';

export const ENTRANCE: Texts = {
  no_host: () => t('Waiting for the host. You will join as soon as the host arrives.'),
  login_required: () => t('Log in to join this meeting.'),
  not_invited: () => t('Your account has no access to this meeting.'),
  token_scope: () => t('Your login is for another room.'),
  host_link_replaced: () => t('The host link was replaced. Ask the owner of the room for the new one.'),
  link_retired: () => t('This link is no longer valid.'),
  not_ready: () => t('The server is not ready yet. Try again in a moment.'),
  outdated_node: () => t('That is not possible while some servers run an older version. Tell the operator.'),
  room_full: () => t('The meeting is full.'),
  room_locked: () => t('This meeting is locked. You joined while the lock was temporarily not in effect.'),
  too_many_attempts: ({ seconds }) => explainThrottling(Number(seconds)),
  membership_revoked: () => '',
  meeting_ended: () => '',
  must_be_recorded: () => t('This meeting must be recorded.'),
  encryption_required: () => t('This meeting is encrypted; ask for the whole link.'),
  encryption_mismatch: () =>
    t('This meeting is encrypted with another key than the one in your link. Ask for the current link.'),
  encryption_clear: () =>
    t('A meeting of this name is already running without encryption. Choose another name for an encrypted one.'),
};
