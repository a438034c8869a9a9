/** The commands of the iframe API. They do what the user could do, and the node decides as it does for the user. */
import { effect, untracked } from '@preact/signals';
import type { Meeting } from '../meeting/meeting';
import type { PanelName } from '../state/state';
import { MAX_NAME_LENGTH } from '../settings/address';
import { MAX_SUBJECT_LENGTH } from '../settings/config';
import { flag, number, text } from '../settings/values';
import { MEDIA_TYPES, type MediaType } from '../xmpp/avmoderation';
import { MAX_ROOM_NAME_LENGTH } from '../xmpp/breakout';
import { list, record, string, type Json } from '../xmpp/json';
import { MODES } from '../xmpp/recording';
import { captionCommands } from './captions';
import type { CommandName, Emit } from './protocol';
import { findParticipant, findRoom } from './rooms';

type Handler = (...args: unknown[]) => unknown;

export interface CommandHost {
  emit: Emit;
  setSubject(subject: string): void;
  overwriteConfig(config: Json): void;
}

/** The most commands that wait for the room. */
const MAX_DEFERRED = 100;
const MAX_URL_LENGTH = 2_048;
/** Jitsi's names for the durations of notifications, in ms. */
const DURATIONS = new Map<unknown, number>([['short', 2_500], ['medium', 5_000], ['long', 10_000], ['extra_long', 60_000], ['sticky', Infinity]]);

export class Commands {
  readonly stop: () => void;
  readonly #immediate: ReadonlyMap<string, Handler>;
  readonly #inRoom: ReadonlyMap<string, Handler>;
  readonly #deferred: (() => void)[] = [];
  /** a password that the site has given before the room has asked for one or let us in */
  #password: string | undefined;
  #tried: string | undefined;

  constructor(
    private readonly meeting: Meeting,
    host: CommandHost,
  ) {
    const immediate = { ...ownCommands(meeting, host), ...viewCommands(meeting, host.emit), password: (password: unknown) => this.#setPassword(text(password, Infinity)) };
    const inRoom = { ...participantCommands(meeting), ...moderatorCommands(meeting), ...breakoutCommands(meeting), ...recordingCommands(meeting), ...captionCommands(meeting) };
    void ({ ...immediate, ...inRoom } satisfies Record<CommandName, Handler>);
    this.#immediate = new Map(Object.entries(immediate));
    this.#inRoom = new Map(Object.entries(inRoom));
    // Sites send commands as soon as they have made the frame.
    this.stop = effect(() => {
      const { inside, phase } = meeting.state;
      if (inside.value || phase.value === 'password') untracked(() => this.#catchUp());
    });
  }

  execute(name: string, args: readonly unknown[]): void {
    const inRoom = this.#inRoom.get(name);
    const handler = inRoom ?? this.#immediate.get(name);
    if (!handler) console.warn(`the command ${name} is not supported`);
    else if (!inRoom || this.meeting.state.inside.value) handler(...args);
    else if (this.#deferred.length < MAX_DEFERRED) this.#deferred.push(() => handler(...args));
  }

  #catchUp(): void {
    if (this.#password !== undefined) this.#setPassword(this.#password);
    if (this.meeting.state.inside.value) for (const run of this.#deferred.splice(0)) run();
  }

  /** Answers the room's prompt, or sets the room's password. Sites answer every prompt, so a wrong password is tried only once. */
  #setPassword(password: string): void {
    const { phase, inside, moderator } = this.meeting.state;
    this.#password = undefined;
    if (phase.value === 'password') {
      if (password !== this.#tried) this.meeting.enterPassword(password);
      this.#tried = password;
    } else if (!inside.value) {
      this.#password = password;
    } else if (moderator.value) {
      this.meeting.lock(password).catch((error: unknown) => console.warn('password not set', error));
    }
  }
}

export function mediaType(value: unknown): MediaType {
  return MEDIA_TYPES.find((type) => type === value) ?? 'audio';
}

function ownCommands(meeting: Meeting, host: CommandHost) {
  const { state, local, self } = meeting;
  // Nothing may be captured once the meeting is over.
  const turn = (type: MediaType, on: unknown): unknown => !['watching', 'left', 'ended'].includes(state.phase.value) && local.turn(type, flag(on, !local.isOn(type)));
  return {
    'display-name': (name) => self.rename(text(name, MAX_NAME_LENGTH)),
    'avatar-url': (url) => (state.avatar.value = typeof url === 'string' && url.length <= MAX_URL_LENGTH && /^https?:\/\//.test(url) ? url : ''),
    subject: (subject) => subject != null && host.setSubject(text(subject, MAX_SUBJECT_LENGTH)),
    'local-subject': (subject) => (state.localSubject.value = text(subject, MAX_SUBJECT_LENGTH)),
    'overwrite-config': (config) => host.overwriteConfig(record(config)),
    'toggle-audio': () => turn('audio', undefined),
    'toggle-video': () => turn('video', undefined),
    'toggle-share-screen': (options) => turn('desktop', record(options)['enable']),
    'toggle-camera': (facing) => (!facing || facing !== local.devices.facing.value) && local.devices.switchCamera(local.list.of('camera').map(({ id }) => id)),
    'set-blurred-background': (strength) => local.setBackground(strength === 'blur' || strength === 'slight-blur' ? '' : null),
    'set-noise-suppression-enabled': (options) => (local.noiseSuppression.on.value = flag(record(options)['enabled'])),
    'toggle-noise-suppression': () => (local.noiseSuppression.on.value = !local.noiseSuppression.on.value),
    'grant-recording-consent': () => meeting.consent(),
    'video-hangup': () => (state.phase.value === 'ended' ? host.emit('video-ready-to-close') : meeting.leave()),
  } satisfies Record<string, Handler>;
}

function viewCommands({ state, stage, gallery, notices }: Meeting, emit: Emit) {
  const showPanel = (name: PanelName, open: boolean): void => {
    if (open || state.panel.value === name) state.panel.value = open ? name : '';
  };
  const setAudioOnly = (on: unknown): boolean => (gallery.audioOnly.value = flag(on));
  let notifications = 0;
  return {
    'toggle-chat': () => showPanel('chat', state.panel.value !== 'chat'),
    'toggle-participants-pane': (open) => showPanel('people', flag(open, state.panel.value !== 'people')),
    'toggle-tile-view': () => stage.setView(!stage.on.value),
    'set-tile-view': (on) => stage.setView(!flag(on)),
    'toggle-film-strip': () => (gallery.filmstrip.value = !gallery.filmstrip.value),
    'set-audio-only': setAudioOnly,
    'set-low-bandwidth-mode': setAudioOnly,
    'set-video-quality': (height) => (gallery.maxHeight.value = [2160, 720, 360].find((step) => number(height, Infinity, 0, Infinity) >= step) ?? 180),
    'show-notification': (options) => {
      const { title, description, uid, timeout, customActions } = record(options);
      const [action, alternative] = list(customActions).map(record).map(({ label, uuid }) => ({
        label: text(label, MAX_NAME_LENGTH),
        run: () => emit('custom-notification-action-triggered', { data: { id: uuid } }),
      }));
      const content = [title, description].map((part) => text(part, 500)).filter((part) => part !== '').join(': ');
      const topic = uid ? `site-${String(uid)}` : `site#${++notifications}`;
      notices.show({ topic, text: content, duration: DURATIONS.get(timeout) ?? DURATIONS.get('short')!, ...(action && { action }), ...(alternative && { alternative }) });
    },
    'hide-notification': (uid) => notices.dismiss(`site-${String(uid)}`),
  } satisfies Record<string, Handler>;
}

function participantCommands(meeting: Meeting) {
  const { state, stage, conversation } = meeting;
  const find = (id: unknown) => state.participants.value.find((other) => other.id === id);
  const pin = (id: unknown, videoType: unknown): void => {
    const source = find(id)?.[videoType === 'desktop' ? 'screen' : 'camera'];
    if (!id) for (const pinned of stage.pinned.value) stage.pin(pinned);
    else if (source && !stage.pinned.value.includes(source)) stage.pin(source);
  };
  return {
    'toggle-raise-hand': () => meeting.self.raiseHand(!state.hand.value),
    'pin-participant': pin,
    'set-large-video-participant': (id, videoType) => {
      stage.setView(true);
      pin(id, videoType);
    },
    'send-chat-message': (message, to) => (!to || find(to)) && meeting.submit(text(message, Infinity), string(to)),
    'initiate-private-chat': (id) => find(id) && conversation.open(string(id)),
    'cancel-private-chat': () => conversation.composer.address(''),
    'send-endpoint-text-message': (to, message) => (!to || find(to)) && meeting.media.sendText(string(to), string(message, Infinity)),
  } satisfies Record<string, Handler>;
}

function moderatorCommands({ state, local, moderation, modules }: Meeting) {
  const { avModeration, lobby } = modules;
  const mute = (id: unknown, type: MediaType): void => (id === state.endpoint.value ? local.turn(type, false) : moderation.mute(string(id), type === 'desktop' ? 'screen' : type));
  return {
    'mute-remote-participant': (id, type) => mute(id, mediaType(type)),
    'mute-everyone': (type) => {
      const sending = state.participants.value.filter((other) => ({ audio: !other.audioMuted, video: !other.videoMuted, desktop: other.sharing })[mediaType(type)]);
      for (const { id } of sending) mute(id, mediaType(type));
    },
    'kick-participant': (id) => moderation.kick(string(id)),
    'grant-moderator': (id) => moderation.grant(string(id)),
    'toggle-moderation': (on, type) => avModeration.enable(mediaType(type), flag(on)),
    'ask-to-unmute': (id) => avModeration.approve(string(id), 'audio', true),
    'approve-video': (id) => avModeration.approve(string(id), 'video', true),
    'reject-participant': (id, type) => avModeration.approve(string(id), mediaType(type), false),
    'toggle-lobby': (on) => lobby.enable(flag(on)),
    'answer-knocking-participant': (id, approved) => {
      const guest = lobby.guests.value.find((waiting) => waiting.id === id);
      if (guest && flag(approved)) lobby.admit([guest]);
      else if (guest) lobby.deny(guest);
    },
    'end-conference': () => modules.endForAll(),
  } satisfies Record<string, Handler>;
}

function recordingCommands({ modules: { recording, captions } }: Meeting) {
  return {
    'start-recording': (options) => {
      const { mode, dropboxToken, youtubeStreamKey, rtmpStreamKey, transcription } = record(options);
      const destination = string(youtubeStreamKey || rtmpStreamKey, MAX_URL_LENGTH);
      if (flag(transcription)) void captions.request('start');
      if (mode === 'file' && !dropboxToken) void recording.start(mode);
      else if (mode === 'stream' && destination !== '') void recording.start(mode, destination);
      else if (mode || !flag(transcription)) console.warn('startRecording needs the mode file without Dropbox, or stream with a key');
    },
    'pause-recording': () => recording.pause(true),
    'resume-recording': () => recording.pause(false),
    'stop-recording': (given, transcription) => {
      const mode = MODES.find((known) => known === given);
      if (flag(transcription)) void captions.request('stop');
      // A site that stops only the captions has to name a mode as well.
      if (mode && flag(transcription) && !recording.active.value.includes(mode)) return;
      if (mode) void recording.stop(mode);
      else if (!flag(transcription)) console.warn('stopRecording needs the mode file or stream');
    },
  } satisfies Record<string, Handler>;
}

function breakoutCommands(meeting: Meeting) {
  const { breakout } = meeting.modules;
  return {
    'add-breakout-room': (name) => breakout.add(text(name, MAX_ROOM_NAME_LENGTH)),
    'auto-assign-to-breakout-rooms': () => breakout.assign(),
    'remove-breakout-room': (id) => {
      const room = findRoom(meeting, id);
      if (room) void breakout.remove(room.jid);
    },
    'close-breakout-room': (id) => {
      for (const { jid } of findRoom(meeting, id)?.occupants ?? []) void breakout.move(jid, meeting.room);
    },
    'join-breakout-room': (id) => {
      const room = id ? findRoom(meeting, id)?.jid : meeting.room;
      if (room) breakout.join(room);
    },
    'send-participant-to-room': (participant, id) => {
      const [jid, room] = [findParticipant(meeting, participant), findRoom(meeting, id)];
      if (jid && room) void breakout.move(jid, room.jid);
    },
  } satisfies Record<string, Handler>;
}
