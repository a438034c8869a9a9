/** Reports the meeting's state to the embedding site as the events of the iframe API. */
import { effect } from '@preact/signals';
import { ENDPOINT_TEXT } from '../bridge/messages';
import { isRefusal, type Captured } from '../media/problems';
import type { Meeting } from '../meeting/meeting';
import { lastKey } from '../state/state';
import { MEDIA_TYPES } from '../xmpp/avmoderation';
import { areCaptionsLive, reportCaptions } from './captions';
import { fatalError } from './fatalerror';
import { availableDevices } from './devices';
import type { Emit, EventName } from './protocol';
import { breakoutRooms } from './rooms';
import { emitRosterChanges, nodeOf, selfOf, type Roster } from './roster';

type Stop = () => void;

/** @returns the functions that stop the reports */
export function reportEvents(meeting: Meeting, emit: Emit): Stop[] {
  return [...reportStatus(meeting, emit), ...reportModules(meeting, emit), ...reportMessages(meeting, emit), reportPresence(meeting, emit), ...reportRecording(meeting, emit), reportCaptions(meeting, emit)];
}

export function sharingParticipants({ state, local }: Meeting): string[] {
  return [...(local.isOn('desktop') ? [state.endpoint.value] : []), ...state.participants.value.filter(({ sharing }) => sharing).map(({ id }) => id)];
}

/** Emits an event when its fields change. @param fields returns undefined while there is nothing to report */
function watch(emit: Emit, name: EventName, fields: () => object | undefined, initially = false): Stop {
  let last = initially ? undefined : JSON.stringify(fields());
  return effect(() => {
    const now = fields();
    const serialized = JSON.stringify(now);
    if (now && serialized !== last) emit(name, now);
    last = serialized;
  });
}

function reportStatus(meeting: Meeting, emit: Emit): Stop[] {
  const { state, local, stage, gallery } = meeting;
  const available = (kind: Captured) => () => ({ available: local.devices.cause[kind].value === null });
  const error = (kind: Captured) => () => {
    const cause = local.devices.cause[kind].value;
    return cause === null ? undefined : { type: isRefusal(cause) ? 'refused' : cause, message: local.devices.problems.peek().join(' ') };
  };
  const onStage = () => state.participants.value.find(({ camera, screen }) => [camera, screen].includes(stage.large.value[0] ?? ''));
  return [
    watch(emit, 'audio-mute-status-changed', () => ({ muted: !local.isOn('audio') }), true),
    watch(emit, 'video-mute-status-changed', () => ({ muted: !local.isOn('video') }), true),
    watch(emit, 'audio-availability-changed', available('microphone'), true),
    watch(emit, 'video-availability-changed', available('camera'), true),
    watch(emit, 'tile-view-changed', () => ({ enabled: !stage.on.value }), true),
    watch(emit, 'mic-error', error('microphone')),
    watch(emit, 'camera-error', error('camera')),
    watch(emit, 'device-list-changed', () => ({ devices: availableDevices(local) })),
    watch(emit, 'screen-sharing-status-changed', () => ({ on: local.isOn('desktop'), details: {} })),
    watch(emit, 'content-sharing-participants-changed', () => ({ data: sharingParticipants(meeting) })),
    watch(emit, 'filmstrip-display-changed', () => ({ visible: gallery.filmstrip.value })),
    watch(emit, 'on-stage-participant-changed', () => ({ id: onStage()?.id })),
    watch(emit, 'audio-only-changed', () => ({ enabled: gallery.audioOnly.value })),
    watch(emit, 'low-bandwidth-mode-changed', () => ({ enabled: gallery.audioOnly.value })),
    watch(emit, 'video-quality-changed', () => ({ videoQuality: gallery.maxHeight.value })),
    watch(emit, 'dominant-speaker-changed', () => (state.dominant.value === '' ? undefined : { id: state.dominant.value })),
    watch(emit, 'subject-change', () => ({ subject: state.subject.value })),
    watch(emit, 'chat-updated', () => ({ isOpen: state.panel.value === 'chat', unreadCount: state.unread.value })),
    watch(emit, 'participants-pane-toggled', () => ({ open: state.panel.value === 'people' })),
    watch(emit, 'password-required', () => (state.phase.value === 'password' ? {} : undefined)),
  ];
}

/** Calls back for the ids that enter and leave a list. */
function watchIds(ids: () => readonly string[], added: (id: string) => void, removed: (id: string) => void = () => undefined): Stop {
  let before = new Set<string>();
  return effect(() => {
    const after = new Set(ids());
    for (const id of after) if (!before.has(id)) added(id);
    for (const id of before) if (!after.has(id)) removed(id);
    before = after;
  });
}

function reportModules(meeting: Meeting, emit: Emit): Stop[] {
  const { avModeration, lobby } = meeting.modules;
  return [
    watch(emit, 'transcribing-status-changed', () => ({ on: areCaptionsLive(meeting) })),
    watch(emit, 'breakout-rooms-updated', () => ({ rooms: breakoutRooms(meeting) })),
    watchIds(
      () => lobby.guests.value.map(({ id }) => id),
      (id) => emit('knocking-participant', { participant: { id, name: lobby.guests.value.find((guest) => guest.id === id)?.name } }),
    ),
    ...MEDIA_TYPES.flatMap((mediaType) => [
      watch(emit, 'moderation-status-changed', () => ({ mediaType, enabled: avModeration.moderated.value.includes(mediaType) })),
      watchIds(
        () => avModeration.approved.value[mediaType],
        (id) => emit('moderation-participant-approved', { id, mediaType }),
        (id) => avModeration.moderated.value.includes(mediaType) && emit('moderation-participant-rejected', { id, mediaType }),
      ),
    ]),
  ];
}

function reportRecording({ state, modules: { recording, captions } }: Meeting, emit: Emit): Stop[] {
  const { change, links } = recording;
  return [
    watch(emit, 'recording-consent-dialog-open', () => ({ open: state.phase.value === 'consent' })),
    change.subscribe((changed) => changed && emit('recording-status-changed', { ...changed, transcription: captions.automatic.peek() })),
    watch(emit, 'recording-pause-changed', () => ({ paused: recording.paused.value })),
    links.added.subscribe((link) => link && emit('recording-link-available', { link: links.url(link), ttl: Math.max(0, link.expires * 1_000 - Date.now()) })),
  ];
}

function reportMessages({ state, conversation }: Meeting, emit: Emit): Stop[] {
  /** the key of the last line that was reported, by room */
  const reported = new Map<string, number>();
  const chat = state.chat.subscribe((lines) => {
    const last = reported.get(state.room.value) ?? 0;
    for (const { own, body: message, private: privateMessage, from, name: nick, time, id: messageId } of lines.filter((line) => line.key > last)) {
      if (own && !privateMessage) emit('outgoing-message', { message, privateMessage });
      else if (!own) emit('incoming-message', { message, privateMessage, from, nick, messageId, stamp: time.toISOString() });
    }
    // The key of a message that was returned as undeliverable is used again.
    reported.set(state.room.value, lastKey(lines));
  });
  // A private message is reported when it is sent, and enters the chat only with the room's receipt.
  let known = new Set<string>();
  const unsent = conversation.outbox.messages.subscribe((messages) => {
    for (const { id, to, body, failed } of messages) if (to !== '' && !failed && !known.has(id)) emit('outgoing-message', { message: body, privateMessage: true });
    known = new Set(messages.map(({ id }) => id));
  });
  const texts = state.endpointText.subscribe((received) => {
    if (!received) return;
    const senderInfo = { id: received.from, jid: `${state.room.value}/${received.from}` };
    emit('endpoint-text-message-received', { data: { senderInfo, eventData: { name: ENDPOINT_TEXT, text: received.text } } });
  });
  return [chat, unsent, texts];
}

/** One effect reports joining, leaving and the end, because sites depend on their order. */
function reportPresence({ state, local, room }: Meeting, emit: Emit): Stop {
  let roster: Roster | null = null;
  let avatar = '';
  let over = false;
  return effect(() => {
    const phase = state.phase.value;
    const ending = phase === 'left' || phase === 'ended';
    if (over || (state.reconnecting.value && !state.inside.value && !ending)) return;
    // Sites close the frame when the user leaves, which a viewer on the way to the stage does not.
    if (roster?.visitor && !state.inside.value && !ending) return;
    const self = selfOf(state, !local.isOn('audio'), !local.isOn('video'));
    const before = roster;
    const visitor = phase === 'watching';
    roster = (state.inside.value || visitor) && !ending ? { visitor, roomName: nodeOf(state.room.value), breakoutRoom: state.room.value !== room, self, others: state.participants.value } : null;
    if (ending && state.removed.peek()) emit('participant-kicked-out', { kicked: { id: self.id, name: self.name, local: true }, kicker: {} });
    emitRosterChanges(before, roster, emit);
    if (roster && avatar !== state.avatar.value) {
      avatar = state.avatar.value;
      emit('avatar-changed', { id: self.id, avatarURL: avatar });
    }
    if (phase === 'left') emit('video-ready-to-close');
    if (phase === 'ended' && !before) emit('error-occurred', fatalError(state.ending.peek()));
    over = ending;
  });
}
