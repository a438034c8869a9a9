/** The conference request: asks the focus for the room, and by which log-in one comes; and the end of a log-in. */
import { NS } from './names';
import { attribute, child, x } from './xml';

/** @param session what a log-in is remembered by, '' for none */
export function conferenceIq(focus: string, room: string, machine: string, session = ''): Element {
  return x(
    'iq',
    { xmlns: 'jabber:client', to: focus, type: 'set' },
    x(
      'conference',
      { xmlns: NS.focus, 'machine-uid': machine, room, 'session-id': session || undefined },
      x('property', { name: 'rtcstatsEnabled', value: 'false' }),
    ),
  );
}

export interface ConferenceResponse {
  /** whether the room is ready; when not, ask again later */
  ready: boolean;
  /** who one is, '' for a guest */
  identity: string;
  /** what the log-in is remembered by from now on, '' when that is nothing new */
  session: string;
}

export function readConferenceIq(iq: Element): ConferenceResponse {
  const answer = child(iq, 'conference', NS.focus);
  const read = (name: string): string => (answer ? attribute(answer, name) : '');
  return { ready: read('ready') === 'true', identity: read('identity'), session: read('session-id') };
}

export function logoutIq(focus: string, session: string): Element {
  return x('iq', { xmlns: 'jabber:client', to: focus, type: 'set' }, x('logout', { xmlns: NS.focus, 'session-id': session || undefined }));
}
