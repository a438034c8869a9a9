/** Turns changes of the room's roster into events. */
import { nameOrDefault } from '../state/names';
import type { Participant, State } from '../state/state';
import type { Emit } from './protocol';

export type Member = Pick<Participant, 'id' | 'name' | 'moderator' | 'audioMuted' | 'videoMuted' | 'hand'>;

export interface Roster {
  /** The user watches a full meeting. */
  readonly visitor?: boolean;
  /** the node of the room's JID */
  readonly roomName: string;
  readonly breakoutRoom: boolean;
  readonly self: Member;
  readonly others: readonly Member[];
}

export function roleOf({ moderator }: { moderator: boolean }): string {
  return moderator ? 'moderator' : 'participant';
}

export function nodeOf(jid: string): string {
  return jid.split('@')[0]!;
}

export function selfOf({ endpoint, displayName, moderator, hand }: State, audioMuted: boolean, videoMuted: boolean): Member {
  return { id: endpoint.value, name: displayName.value, moderator: moderator.value, hand: hand.value ?? 0, audioMuted, videoMuted };
}

export function namesOf({ id, name }: Pick<Member, 'id' | 'name'>): { id: string; displayName: string; formattedDisplayName: string } {
  return { id, displayName: name, formattedDisplayName: nameOrDefault(name, id) };
}

/**
 * Sites close the frame when the user leaves. So a user who is back with a new id after a lost connection is reported
 * as a participant who has left, and as a new join, which also keeps the count of Jitsi's script right.
 * @param before null outside a room, and so is `after`
 */
export function emitRosterChanges(before: Roster | null, after: Roster | null, emit: Emit): void {
  const stays = before !== null && before.roomName === after?.roomName;
  const known = new Map(stays ? [before.self, ...before.others].map((member) => [member.id, member]) : []);
  const present = new Set(stays ? [after.self, ...after.others].map(({ id }) => id) : []);
  for (const { id } of before ? [...before.others, ...(stays ? [before.self] : [])] : []) if (!present.has(id)) emit('participant-left', { id });
  if (before && !stays) emit('video-conference-left', { roomName: before.roomName });
  if (!after) return;
  const { roomName, breakoutRoom, self, visitor = false } = after;
  for (const member of [self, ...after.others]) {
    const previous = known.get(member.id);
    if (!previous && member === self) emit('video-conference-joined', { ...namesOf(self), roomName, breakoutRoom, visitor });
    else if (!previous) emit('participant-joined', namesOf(member));
    emitMemberChanges(previous, member, emit);
  }
}

function emitMemberChanges(before: Member | undefined, after: Member, emit: Emit): void {
  const { id, displayName, formattedDisplayName } = namesOf(after);
  if (before?.moderator !== after.moderator) emit('participant-role-changed', { id, role: roleOf(after) });
  if ((before?.hand ?? 0) !== after.hand) emit('raise-hand-updated', { id, handRaised: after.hand });
  if (!before) return;
  if (before.name !== after.name) emit('display-name-change', { id, displayname: displayName, formattedDisplayName });
  if (before.audioMuted !== after.audioMuted) emit('participant-muted', { id, isMuted: after.audioMuted, mediaType: 'audio' });
  if (before.videoMuted !== after.videoMuted) emit('participant-muted', { id, isMuted: after.videoMuted, mediaType: 'video' });
}
