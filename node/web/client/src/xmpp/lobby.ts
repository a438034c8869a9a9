/** Jitsi's lobby: a second room in which guests wait until a moderator invites them to the members-only main room. */
import { configureIq } from './forms';
import { NS } from './names';
import { attribute, child, text, x } from './xml';

export function lobbyIq(room: string, on: boolean): Element {
  return configureIq(room, { 'muc#roomconfig_membersonly': on ? 'true' : 'false' });
}

export function lobbyPresence(lobby: string, nick: string, displayName: string): Element {
  return x('presence', { xmlns: 'jabber:client', to: `${lobby}/${nick}` }, x('x', { xmlns: NS.muc }), displayName === '' ? undefined : x('nick', { xmlns: NS.nick }, displayName));
}

/** @param guests their real JIDs */
export function inviteMessage(room: string, guests: readonly string[]): Element {
  return x('message', { xmlns: 'jabber:client', to: room }, x('x', { xmlns: NS.mucUser }, ...guests.map((to) => x('invite', { to }))));
}

/** Returns undefined if the message is no invitation. The password is '' if the room has none. */
export function readInvite(message: Element): { password: string } | undefined {
  const user = child(message, 'x', NS.mucUser);
  return user && child(user, 'invite') && attribute(message, 'type') !== 'error' ? { password: text(child(user, 'password')) } : undefined;
}
