/** The meeting's rooms in the formats of the iframe API. */
import type { Meeting } from '../meeting/meeting';
import type { ListedRoom } from '../xmpp/breakout';
import { nodeOf, roleOf } from './roster';

/** Returns the main room and the breakout rooms, or nothing while there are no breakout rooms. */
function listed({ modules: { breakout } }: Meeting): ListedRoom[] {
  return breakout.rooms.value.length === 0 ? [] : [breakout.main.value, ...breakout.rooms.value];
}

/** @param id a room's JID or its node */
export function findRoom(meeting: Meeting, id: unknown): ListedRoom | undefined {
  return listed(meeting).find(({ jid }) => jid === id || nodeOf(jid) === id);
}

/** Returns the real JID of a participant in any room. @param id an endpoint id, an occupant JID or a real JID */
export function findParticipant(meeting: Meeting, id: unknown): string | undefined {
  return listed(meeting).flatMap((room) => room.occupants.filter((occupant) => [occupant.id, occupant.jid, `${room.jid}/${occupant.id}`].includes(String(id))))[0]?.jid;
}

export function breakoutRooms(meeting: Meeting): object {
  const entries = listed(meeting).map(({ jid, name, main, occupants }) => {
    const participants = Object.fromEntries(occupants.map((occupant) => [`${jid}/${occupant.id}`, { jid: occupant.jid, displayName: occupant.name, role: roleOf(occupant) }]));
    return [nodeOf(jid), { id: nodeOf(jid), jid, name, isMainRoom: main, participants }] as const;
  });
  return Object.fromEntries(entries);
}

export function roomsInfo(meeting: Meeting): object {
  const { endpoint, displayName, moderator, participants, inside } = meeting.state;
  const occupants = inside.value ? [{ id: endpoint.value, jid: '', name: displayName.value, moderator: moderator.value }, ...participants.value] : [];
  const all = listed(meeting);
  const rooms = (all.length > 0 ? all : [{ jid: meeting.room, main: true, occupants }]).map((room) => ({
    id: nodeOf(room.jid),
    jid: room.jid,
    isMainRoom: room.main,
    participants: room.occupants.map((occupant) => ({ id: occupant.id, jid: occupant.jid, displayName: occupant.name, role: roleOf(occupant) })),
  }));
  return { rooms };
}
