/** Messages for the user about error conditions, both XMPP's and our own. */
import { t } from '../settings/language';
export const MESSAGES: Readonly<Record<string, string>> = {
  'conference-request': 'The meeting could not be opened. Trying again …',
  'connection-lost': 'The connection was lost. Trying again …',
  conflict: 'This meeting was joined from somewhere else with the same identity.',
  denied: 'A moderator declined your request to join.',
  destroyed: 'The meeting was ended.',
  'encryption-clear': 'A meeting of this name is already running without encryption. Choose another name for an encrypted one.',
  'encryption-failed': 'Encryption could not be started, so you have not joined.',
  'encryption-mismatch': 'This meeting is encrypted with another key than the one in your link. Ask for the current link.',
  'encryption-required': 'This meeting is encrypted; ask for the whole link.',
  forbidden: 'You are not allowed to join this meeting.',
  'host-link-replaced': 'The host link was replaced. Ask the owner of the room for the new one.',
  kicked: 'You were removed from the meeting.',
  'lobby-full': 'Too many people are waiting in the lobby. Please try again later.',
  'locked-out': 'This meeting is locked. You joined while the lock was temporarily not in effect.',
  'not-allowed': 'You are not allowed to join this meeting.',
  'not-authorized': 'This server does not allow guests.',
  overloaded: 'The server is overloaded and takes nobody new. Trying again …',
  'registration-required': 'This meeting is for members only.',
  'resource-constraint': 'This server cannot host another meeting right now. Please try again later.',
  removed: 'You are no longer in the meeting.',
  restart: 'The server is restarting. The meeting continues in a moment …',
  'service-unavailable': 'The meeting is full.',
  throttled: 'Too many attempts. Try again later.',
  'wrong-password': 'The password is incorrect.',
  'wrong-region': 'This meeting may not be held on this server. Join again to be taken to one in its region.',
};

/** The node's reason for a guest who must wait for a host. */
export const NO_HOST = 'the host is not here yet';
/** The node's reason for a guest when only logged-in users may join. */
const NO_GUESTS = 'log in to enter';
/** The node's reason for a host whose key has been revoked. */
const KEY_REVOKED = 'the host link was replaced';
/** The node's reason when a moderator has ended the meeting, which adds nothing to our own message. */
const TERMINATED = 'The meeting has been terminated';

/** @param why the node's reason why the user cannot join yet */
export function explainWait(why: string): string {
  if (why === NO_HOST) return t('Waiting for the host. You will join as soon as the host arrives.');
  if (why === NO_GUESTS) return t('Log in to join this meeting.');
  return explain('forbidden', why);
}

/** @param reason the stated reason, '' for none */
export function explain(condition: string, reason = ''): string {
  const known = MESSAGES[condition];
  const message = known === undefined ? t('The meeting could not be joined ({condition}).', { condition }) : t(known);
  if (reason === NO_GUESTS) return `${message} ${t('Log in to join this meeting.')}`;
  if (reason === KEY_REVOKED) return `${message} ${explain('host-link-replaced')}`;
  return reason === '' || reason === TERMINATED ? message : `${message} (${reason})`;
}
