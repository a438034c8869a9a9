/** What the server and a room offer (XEP-0030): the server's components, and the room's lobby and message moderation. */
import { readField } from './forms';
import { NS } from './names';
import { attribute, child, children, x } from './xml';

const COMPONENTS = ['room_metadata', 'av_moderation', 'polls', 'breakout_rooms', 'speakerstats', 'end_conference', 'interpretation', 'lobbyrooms', 'broadcast', 'captions', 'viewers', 'drawing'] as const;

export type Component = (typeof COMPONENTS)[number];

export interface RoomInfo {
  /** JID of the lobby, '' while it is off */
  readonly lobby: string;
  /** whether the lobby is shown only because telephone callers wait in it */
  readonly onlyCallers: boolean;
  /** whether messages can be edited, retracted and moderated */
  readonly corrections: boolean;
  /** whether the room has a long history and pinned messages */
  readonly longChat: boolean;
  /** whether people can log in, so that the others are guests */
  readonly logins: boolean;
}

export function infoIq(to: string): Element {
  return x('iq', { xmlns: 'jabber:client', to, type: 'get' }, x('query', { xmlns: NS.disco }));
}

/** Returns the JID of each component that the server has. */
export function readComponents(iq: Element): ReadonlyMap<Component, string> {
  const query = child(iq, 'query', NS.disco);
  const found = new Map<Component, string>();
  for (const identity of query ? children(query, 'identity') : []) {
    const type = COMPONENTS.find((known) => known === attribute(identity, 'type'));
    const jid = attribute(identity, 'name');
    if (type && jid !== '' && attribute(identity, 'category') === 'component') found.set(type, jid);
  }
  return found;
}

export function readRoomInfo(iq: Element): RoomInfo {
  const query = child(iq, 'query', NS.disco);
  const has = (name: string): boolean => query !== undefined && children(query, 'feature').some((feature) => attribute(feature, 'var') === name);
  return {
    longChat: has(NS.chat),
    logins: has(NS.login),
    lobby: has('muc_membersonly') ? readField(query, 'muc#roominfo_lobbyroom') : '',
    onlyCallers: has('urn:atoll:lobby:callers'),
    corrections: ['1', 'true'].includes(readField(query, 'muc#roominfo_messageModerationEnabled')),
  };
}

/** Whether a room's message says that its configuration has changed (XEP-0045 10.2.1). */
export function isReconfigured(message: Element): boolean {
  const user = child(message, 'x', NS.mucUser);
  return user !== undefined && children(user, 'status').some((status) => attribute(status, 'code') === '104');
}
