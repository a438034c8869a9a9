/** Messages for the user about error conditions, both XMPP's and our own. */
import { ENTRANCE } from '../errors/entrance';
import { translate, withReason, type Texts } from '../errors/texts';
import { t } from '../settings/language';
import { NO_REASON, type Reason } from '../xmpp/reason';

const CONDITIONS: Texts = {
  ...ENTRANCE,
  'conference-request': () => t('The meeting could not be opened. Trying again …'),
  'connection-lost': () => t('The connection was lost. Trying again …'),
  conflict: () => t('This meeting was joined from somewhere else with the same identity.'),
  denied: () => t('A moderator declined your request to join.'),
  destroyed: () => t('The meeting was ended.'),
  'encryption-failed': () => t('Encryption could not be started, so you have not joined.'),
  forbidden: () => t('You are not allowed to join this meeting.'),
  kicked: () => t('You were removed from the meeting.'),
  'lobby-full': () => t('Too many people are waiting in the lobby. Please try again later.'),
  'not-allowed': () => t('You are not allowed to join this meeting.'),
  'not-authorized': () => t('This server does not allow guests.'),
  overloaded: () => t('The server is overloaded and takes nobody new. Trying again …'),
  'registration-required': () => t('This meeting is for members only.'),
  'resource-constraint': () => t('This server cannot host another meeting right now. Please try again later.'),
  removed: () => t('You are no longer in the meeting.'),
  restart: () => t('The server is restarting. The meeting continues in a moment …'),
  'service-unavailable': () => t('The meeting is full.'),
  'wrong-password': () => t('The password is incorrect.'),
  'wrong-region': () => t('This meeting may not be held on this server. Join again to be taken to one in its region.'),
};

/** @param reason why the user cannot join yet */
export function explainWait(reason: Reason): string {
  if (reason.code === 'room_full') {
    return t('The meeting is full. You will join when a place is free, or watch when the host starts a broadcast.');
  }
  return translate(reason, ENTRANCE) || explain('forbidden', reason);
}

/** @param condition also an error code of the node that has no parameter */
export function explain(condition: string, reason = NO_REASON): string {
  const message = translate({ code: condition, params: {} }, CONDITIONS);
  return withReason(message ?? t('The meeting could not be joined ({condition}).', { condition }), reason, ENTRANCE);
}
