/** Presence and messages of a room (XEP-0045 and Jitsi's additions): building ours, reading the others'. */
import type { Proof } from '../e2ee/encryption';
import { readMark, type Mark } from './chat';
import { capsElement } from './disco';
import { readProof, readRefusal, type Refusal } from './e2ee';
import { errorReason, removalReason, type Reason } from './reason';
import { label } from './json';
import { NS, resource } from './names';
import { OUTPUTS, readRecordingStatus, type Output, type RecordingStatus } from './recording';
import { attribute, child, children, errorCondition, text, x } from './xml';

/** The state of one of a participant's sources, from presence. */
export interface SourceState {
  muted: boolean;
  videoType?: string;
}

/** SourceInfo: source name (`<endpoint>-a0`, `-v0`, `-v1` …) to its state. */
export type SourceInfo = Readonly<Record<string, SourceState>>;

export interface OwnPresence {
  room: string;
  nick: string;
  displayName: string;
  /** URL */
  avatar?: string;
  /** a language tag, '' for none */
  spokenLanguage?: string;
  asksForCaptions?: boolean;
  sources: SourceInfo;
  /** video codecs that we accept, preferred first */
  codecs: readonly string[];
  /** true in the presence that joins */
  join: boolean;
  password?: string;
  /** the last room ticket, '' to ask for the first */
  ticket?: string;
  /** the token of the browser's seat, which goes with the ticket */
  seat?: string;
  /** of a stored room */
  hostKey?: string;
  /** of a viewer who is invited on stage */
  grant?: string;
  /** asks the room to refuse the join while it is recorded or streamed */
  ask?: boolean;
  /** when the hand was raised, in ms since 1970; 0 when it was lowered, null when it never was up */
  hand: number | null;
}

const ASKS_FOR_CAPTIONS = 'jitsi_participant_requestingTranscription';

/** The whole presence; rooms broadcast each one in full, so every update repeats everything. */
export function ownPresence(own: OwnPresence): Element {
  const password = own.password ? x('password', {}, own.password) : undefined;
  const ticket = own.ticket === undefined ? undefined : x('ticket', { xmlns: NS.ticket, seat: own.seat || undefined }, own.ticket);
  const host = own.hostKey ? x('host', { xmlns: NS.storedRoom }, own.hostKey) : undefined;
  const invitation = own.grant ? x('invitation', { xmlns: NS.broadcast }, own.grant) : undefined;
  const ask = own.ask ? x('ask', { xmlns: NS.recording }) : undefined;
  return x(
    'presence',
    { xmlns: 'jabber:client', to: `${own.room}/${own.nick}` },
    own.join ? x('x', { xmlns: NS.muc }, password, ticket, host, invitation, ask) : undefined,
    capsElement(),
    // A node captions only those of our pages that can tell their user.
    x('captions', { xmlns: NS.captions }),
    x('SourceInfo', {}, JSON.stringify(own.sources)),
    x('jitsi_participant_codecList', {}, own.codecs.join()),
    own.hand === null ? undefined : x('jitsi_participant_raisedHand', {}, String(own.hand)),
    own.displayName === '' ? undefined : x('nick', { xmlns: NS.nick }, own.displayName),
    own.spokenLanguage ? x('jitsi_participant_transcription_language', {}, own.spokenLanguage) : undefined,
    own.asksForCaptions ? x(ASKS_FOR_CAPTIONS, {}, 'true') : undefined,
    own.avatar ? x('avatar-url', {}, own.avatar) : undefined,
  );
}

export function leavePresence(room: string, nick: string, status = ''): Element {
  return x('presence', { xmlns: 'jabber:client', to: `${room}/${nick}`, type: 'unavailable' }, status === '' ? undefined : x('status', {}, status));
}

export function chatMessage(room: string, id: string, body: string, ...extensions: Element[]): Element {
  return x('message', { xmlns: 'jabber:client', to: room, type: 'groupchat', id }, x('body', {}, body), ...extensions);
}

/** A message to one occupant, seen by nobody else. */
export function privateMessage(room: string, nick: string, id: string, body: string): Element {
  return x('message', { xmlns: 'jabber:client', to: `${room}/${nick}`, type: 'chat', id }, x('body', {}, body));
}

export function subjectMessage(room: string, subject: string): Element {
  return x('message', { xmlns: 'jabber:client', to: room, type: 'groupchat' }, x('subject', {}, subject));
}

/** A presence from the room. */
export interface RoomPresence {
  nick: string;
  /** available, unavailable or error */
  type: 'available' | 'unavailable' | 'error';
  /** status 110: it is about us */
  self: boolean;
  statuses: readonly string[];
  moderator: boolean;
  /** real JID, '' when the room hides it */
  jid: string;
  /** the id in polls, which survives a reload; '' if the room gives none */
  person: string;
  /** Only nodes add an identity, also in the lobby. */
  loggedIn: boolean;
  displayName: string;
  sources: SourceInfo;
  /** the video codecs that the occupant accepts, in lower case; empty if it does not say */
  codecs: readonly string[];
  /** The occupant's media is under Jitsi's end-to-end encryption, which this page cannot read. */
  jitsiEncrypted: boolean;
  /** that the occupant has the secret of an encrypted meeting; not yet verified */
  proof: Proof | undefined;
  /** why the room has refused a join whose encryption differs from its own */
  encryption: Refusal | undefined;
  /** what the room allows the occupant, by Jitsi's names */
  rights: readonly string[];
  /** counts only if it comes from the focus */
  recording: RecordingStatus | undefined;
  /** what runs in a room that has refused a join with `ask`; empty for any other presence */
  recorded: readonly Output[];
  /** when the hand was raised, in ms since 1970; 0 when it is not up */
  hand: number;
  asksForCaptions: boolean;
  /** the error condition; '' unless type is error */
  condition: string;
  /** The join can succeed later, once a host is present or the user has logged in. */
  waits: boolean;
  /** JID of the lobby in which a refused guest can wait, '' for none */
  lobby: string;
  /** Only a place is lacking: the pass for the broadcast, or '' while there is none. */
  pass: string | undefined;
  /** reason given with an error, a kick, a ban or the room's end */
  reason: Reason;
  destroyed: boolean;
  /** JID of the room that replaces a destroyed one, '' for none */
  venue: string;
  /** status 332: the occupant was removed because the service shuts down */
  shutdown: boolean;
  /** The room itself removed us, because it turned out to have been locked when we joined. */
  lockedOut: boolean;
  /** A moderator removed the occupant. */
  kicked: boolean;
}

export function readPresence(stanza: Element): RoomPresence {
  const type = attribute(stanza, 'type');
  const user = child(stanza, 'x', NS.mucUser);
  const item = user && child(user, 'item');
  const destroy = user && child(user, 'destroy');
  const error = child(stanza, 'error');
  const statuses = user ? children(user, 'status').map((status) => attribute(status, 'code')) : [];
  const occupantId = child(stanza, 'occupant-id', NS.occupantId);
  const permissions = child(stanza, 'permissions', NS.jitmeet);
  const byRoom = item !== undefined && child(item, 'actor') === undefined;
  const overflow = error && child(error, 'overflow', NS.broadcast);
  const reason = error ? errorReason(stanza) : removalReason(stanza, item, destroy);
  return {
    nick: resource(attribute(stanza, 'from')),
    type: type === 'unavailable' || type === 'error' ? type : 'available',
    self: statuses.includes('110'),
    statuses,
    moderator: item !== undefined && attribute(item, 'role') === 'moderator',
    jid: item ? attribute(item, 'jid') : '',
    person: occupantId ? attribute(occupantId, 'id').slice(0, 8) : '',
    loggedIn: child(stanza, 'identity') !== undefined,
    displayName: readName(stanza),
    sources: readSourceInfo(text(child(stanza, 'SourceInfo'))),
    codecs: text(child(stanza, 'jitsi_participant_codecList')).toLowerCase().match(/\w+/g)?.slice(0, 16) ?? [],
    jitsiEncrypted: text(child(stanza, 'jitsi_participant_e2ee.enabled')) === 'true',
    proof: readProof(stanza),
    encryption: error && readRefusal(error),
    rights: (permissions ? children(permissions, 'p') : []).filter((right) => attribute(right, 'val') === 'true').map((right) => attribute(right, 'name')),
    recording: readRecordingStatus(stanza),
    recorded: readRecorded(error && child(error, 'recorded', NS.recording)),
    hand: Math.max(0, parseInt(text(child(stanza, 'jitsi_participant_raisedHand')), 10) || 0),
    asksForCaptions: text(child(stanza, ASKS_FOR_CAPTIONS)) === 'true',
    condition: type === 'error' ? errorCondition(stanza) || 'undefined-condition' : '',
    waits: error !== undefined && ['room-does-not-exist', 'authentication-required'].some((name) => child(error, name, NS.jitmeet)),
    lobby: text(error && child(error, 'lobbyroom', NS.jitmeet)),
    pass: overflow && attribute(overflow, 'pass'),
    reason,
    destroyed: destroy !== undefined,
    venue: destroy ? attribute(destroy, 'jid') : '',
    shutdown: statuses.includes('332'),
    lockedOut: statuses.includes('307') && byRoom && reason.code === 'room_locked',
    kicked: statuses.includes('307') && item !== undefined && !byRoom,
  };
}

function readRecorded(recorded: Element | undefined): Output[] {
  if (!recorded) return [];
  const modes = OUTPUTS.filter((mode) => attribute(recorded, mode) === 'true');
  return modes.length > 0 ? modes : ['file'];
}

function readName(stanza: Element): string {
  return label(text(child(stanza, 'nick', NS.nick) ?? child(stanza, 'display-name', NS.displayName)));
}

/** Parses another client's SourceInfo and skips malformed entries. */
export function readSourceInfo(json: string): SourceInfo {
  const info: Record<string, SourceState> = Object.create(null) as Record<string, SourceState>;
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch {
    return info;
  }
  if (typeof parsed !== 'object' || parsed === null) return info;
  for (const [name, value] of Object.entries(parsed).slice(0, 16)) {
    if (typeof value !== 'object' || value === null) continue;
    const { muted, videoType } = value as { muted?: unknown; videoType?: unknown };
    info[name] = { muted: muted === true, ...(typeof videoType === 'string' ? { videoType } : {}) };
  }
  return info;
}

/**
 * Whether a participant's sources of a kind are all muted. One that names no source of the kind has none, which looks
 * the same: nothing to hear or to see.
 * @param kind a or v; screens (`videoType: desktop`) do not count as camera
 */
export function isMuted(sources: SourceInfo, kind: 'a' | 'v'): boolean {
  const of = Object.entries(sources).filter(
    ([name, state]) => new RegExp(`-${kind}\\d+$`).test(name) && state.videoType !== 'desktop',
  );
  return of.every(([, state]) => state.muted);
}

/** Whether a participant shows a screen. */
export function isSharing(sources: SourceInfo): boolean {
  return Object.values(sources).some(({ muted, videoType }) => !muted && videoType === 'desktop');
}

/** Longer messages are cut off. In characters. */
export const MAX_RECEIVED_LENGTH = 10_000;

/** A chat message, private message or subject from the room. */
export interface RoomMessage {
  nick: string;
  id: string;
  kind: 'chat' | 'private' | 'subject';
  body: string;
  /** when it was sent, of delayed messages (XEP-0203) */
  sent?: string;
  /** the sender's display name at that time, '' if absent */
  name: string;
  /** the sender's mark at that time */
  mark?: Mark | undefined;
}

export function readMessage(stanza: Element): RoomMessage | undefined {
  const type = attribute(stanza, 'type');
  if (type !== 'groupchat' && type !== 'chat') return undefined;
  const common = { nick: resource(attribute(stanza, 'from')), id: attribute(stanza, 'id'), name: readName(stanza), mark: readMark(stanza) };
  const body = child(stanza, 'body');
  const subject = child(stanza, 'subject');
  if (type === 'groupchat' && subject && !body) return { ...common, kind: 'subject', body: text(subject) };
  if (!body || text(body) === '') return undefined;
  const delay = child(stanza, 'delay', NS.delay);
  const stamp = delay ? attribute(delay, 'stamp') : '';
  return {
    ...common,
    kind: type === 'chat' ? 'private' : 'chat',
    body: text(body).slice(0, MAX_RECEIVED_LENGTH),
    ...(stamp ? { sent: stamp } : {}),
  };
}
