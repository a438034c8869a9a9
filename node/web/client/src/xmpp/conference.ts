/** The conference request, which asks the focus for the room and carries the session token, and the logout request. */
import { NS } from './names';
import { attribute, child, x } from './xml';

/** @param session the session token, '' for none */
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
  /** the user's identity, '' for a guest */
  identity: string;
  /** a new session token, '' if it is unchanged */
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
