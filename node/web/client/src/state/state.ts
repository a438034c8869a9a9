/** All that the page shows of a meeting, as signals. Only the meeting writes them, except for `panel` and the settings of an embedding site. */
import { computed, signal, type ReadonlySignal } from '@preact/signals';
import type { Reaction } from '../bridge/reactions';
import type { Kind, Slot } from '../bridge/slots';
import type { Topology } from '../bridge/topology';
import { ALL_FEATURES } from '../settings/features';
import type { Mark } from '../xmpp/chat';
import { NO_METADATA } from '../xmpp/metadata';
import type { Output } from '../xmpp/recording';
import { badgeOf, bearersOf, type Badge, type Bearers, type Named } from './marks';
import { NO_REASON } from '../xmpp/reason';
import { nextPhase, type Phase, type PhaseEvent } from './phase';

export type PanelName = 'chat' | 'people' | 'polls' | 'questions' | 'captions' | 'breakout' | 'host';

export interface Participant {
  /** endpoint id */
  readonly id: string;
  readonly name: string;
  readonly moderator: boolean;
  /** see Mark */
  readonly person?: string;
  readonly loggedIn?: boolean;
  /** real JID, '' when unknown */
  readonly jid: string;
  readonly audioMuted: boolean;
  readonly videoMuted: boolean;
  /** whether they share their screen */
  readonly sharing: boolean;
  /** the source names of their camera and their screen */
  readonly camera: string;
  readonly screen: string;
  /** when the hand was raised, in ms since 1970; 0 when it is not up */
  readonly hand: number;
  readonly asksForCaptions?: boolean;
}

export interface Interpreter {
  /** see Mark */
  readonly person: string;
  readonly language: string;
  /** They speak to everybody for now. */
  readonly floor: boolean;
}

/** Why a participant's audio and video cannot be played. */
export type Unreadable =
  /** They use the end-to-end encryption of Jitsi's clients. */
  | 'jitsi'
  /** Their key has not arrived yet. */
  | 'pending'
  /** They have not proved that they have our link's secret. */
  | 'foreign';

export interface ChatLine {
  /** negative for a line from a page of the history */
  readonly key: number;
  /** endpoint id of the sender, '' for the room itself */
  readonly from: string;
  readonly name: string;
  /** the sender's at that time */
  readonly mark?: Mark | undefined;
  readonly own: boolean;
  readonly private: boolean;
  /** recipient of our own private message, else '' */
  readonly to: string;
  /** the recipient's display name at that time */
  readonly reader: string;
  readonly readerMark?: Mark | undefined;
  readonly body: string;
  readonly time: Date;
  /** of the message, '' when it has none */
  readonly id: string;
  /** what has happened to the message; a retracted or moderated one has no body */
  readonly changed?: 'edit' | 'retract' | 'moderate';
}

/** A reaction that is shown now. */
export interface Floating {
  readonly key: number;
  /** endpoint id */
  readonly from: string;
  readonly reaction: Reaction;
}

const CHAT_LINES = 1_000;

/** Stand for the whiteboard and our own screen among the source names of videos. */
export const BOARD = 'board';
export const OWN_SCREEN = 'own-screen';

export class State {
  /** The link has a secret. This never changes during a meeting. */
  readonly encrypted = signal(false);
  readonly #phase = signal<Phase>('ready');
  /** Only `advance` changes it. */
  readonly phase: ReadonlySignal<Phase> = this.#phase;
  /** why the meeting ended, or why joining keeps failing */
  readonly ending = signal('');
  /** the node's reason why we must wait */
  readonly waiting = signal(NO_REASON);
  /** lets us watch the broadcast of a full meeting */
  readonly pass = signal('');
  /** what the user is asked to consent to */
  readonly recorded = signal<readonly Output[]>([]);
  /** signalling is interrupted and reconnecting */
  readonly reconnecting = signal(false);
  /** media was connected and is interrupted */
  readonly mediaLost = signal(false);
  /** the media session: begun by the node's offer, connected from the first time that media can flow */
  readonly session = signal<'none' | 'begun' | 'connected'>('none');
  /** There are other participants, but no audio or video has connected for several seconds. */
  readonly late = signal(false);
  /** why media never connected; '' once it has */
  readonly unreachable = signal('');
  /** The bridge channel does not open: without it the page cannot tell whose media it receives. */
  readonly channelBlocked = signal(false);
  /** JID of the room that we are in or about to join: the main room or a breakout room */
  readonly room = signal('');
  /** whether we are an occupant of that room */
  readonly inside = signal(false);
  readonly metadata = signal(NO_METADATA);
  /** ID of the stored room that the meeting is held in, '' for none; known only in the main room */
  readonly storedRoom = signal('');
  /** whether the room lets messages be edited and removed */
  readonly corrections = signal(false);
  /** whether the room has a long history and pinned messages */
  readonly longChat = signal(false);
  /** whether people can log in at this server */
  readonly logins = signal(false);
  readonly loggedIn = signal(false);
  readonly subject = signal('');
  /** a title that only we see, instead of the subject */
  readonly localSubject = signal('');
  readonly features = signal(ALL_FEATURES);
  /** own endpoint id */
  readonly endpoint = signal('');
  /** own id in polls, which survives a reload */
  readonly person = signal('');
  readonly displayName = signal('');
  /** URL of our avatar, which only Jitsi clients show */
  readonly avatar = signal('');
  /** the language that we speak, as the room is told; '' for none */
  readonly spokenLanguage = signal('');
  readonly asksForCaptions = signal(false);
  /** own role */
  readonly moderator = signal(false);
  /** what the room allows us, by Jitsi's names */
  readonly rights = signal<readonly string[]>([]);
  /** our own raised hand, as in Participant; null if it was never raised */
  readonly hand = signal<number | null>(null);
  /** the others, in the order in which they joined */
  readonly participants = signal<readonly Participant[]>([]);
  /** nicks of the hidden occupants that stand for a recording or a live stream; they are not participants */
  readonly recorders = signal<readonly string[]>([]);
  /** those of BOARD and OWN_SCREEN that can be enlarged to be drawn on */
  readonly surfaces = signal<readonly string[]>([]);
  readonly dominant = signal('');
  /** endpoint ids of participants whose connection is lost */
  readonly lost = signal<ReadonlySet<string>>(new Set());
  /** endpoint ids of participants with a weak connection, including our own */
  readonly weak = signal<ReadonlySet<string>>(new Set());
  /** video sources that the node has suspended because our downlink is congested or it is overloaded */
  readonly suspended = signal<ReadonlySet<string>>(new Set());
  /** our node reduces or pauses video because of its load */
  readonly nodeOverloaded = signal(false);
  /** by how many levels video is reduced because this device is too slow */
  readonly relief = signal(0);
  /** by endpoint id; their audio is not played, and their video is not requested */
  readonly unreadable = signal<ReadonlyMap<string, Unreadable>>(new Map());
  /** present or not */
  readonly interpreters = signal<readonly Interpreter[]>([]);
  /** the microphones that we ask the node for by name; null until there has been one */
  readonly namedAudio = signal<readonly string[] | null>(null);
  readonly slots = signal<readonly Slot[]>([]);
  /** index of a slot to its track */
  readonly tracks = signal<ReadonlyMap<number, MediaStreamTrack>>(new Map());
  readonly chat = signal<readonly ChatLine[]>([]);
  readonly reactions = signal<readonly Floating[]>([]);
  /** the latest text that a participant's embedding site has sent to ours */
  readonly endpointText = signal<{ from: string; text: string } | null>(null);
  readonly unread = signal(0);
  /** the side panel that is open */
  readonly panel = signal<PanelName | ''>('');
  /** A moderator has removed us. */
  readonly removed = signal(false);
  /** the ID of our latest session as the page shows it; it outlasts the meeting */
  readonly sessionId = signal('');
  /** the nodes behind the meeting while the network dialog is open; null until the node has responded */
  readonly topology = signal<Topology | null>(null);

  /** slot and track by source name */
  readonly media = computed(() => {
    const found = new Map<string, { slot: Slot; track: MediaStreamTrack }>();
    this.slots.value.forEach((slot, index) => {
      const track = this.tracks.value.get(index);
      if (track && slot.source !== '') found.set(slot.source, { slot, track });
    });
    return found;
  });

  /** endpoint ids of participants with a raised hand, earliest first */
  readonly hands = computed(() =>
    [...this.participants.value, { id: this.endpoint.value, hand: this.hand.value ?? 0 }]
      .filter(({ hand }) => hand > 0)
      .sort((a, b) => a.hand - b.hand || (a.id < b.id ? -1 : 1))
      .map(({ id }) => id),
  );

  /** By endpoint id, the language of each interpreter who is here and not on the floor, including us. */
  readonly channels = computed(() => {
    const found = new Map<string, string>();
    for (const { person, language, floor } of this.interpreters.value) {
      for (const other of [...this.participants.value, { id: this.endpoint.value, person: this.person.value }]) {
        if (!floor && (other.person || other.id) === person) found.set(other.id, language);
      }
    }
    return found;
  });

  advance(event: PhaseEvent): void {
    this.#phase.value = nextPhase(this.#phase.peek(), event);
  }

  /** Everybody who is here or in the chat. As a string, it changes only with its content. */
  readonly #people = computed(() => {
    const present = [this.named(this.endpoint.value), ...this.participants.value.map(namedOf)];
    return `[${[...new Set([...present, ...this.chat.value].map(({ name, mark }) => JSON.stringify({ name, mark })))].join()}]`;
  });
  readonly #bearers = computed(() => bearersOf(JSON.parse(this.#people.value) as Named[]));

  /** Returns the name and the mark of somebody who is here, or an empty name. */
  named(endpoint: string): Named {
    const { person, moderator, loggedIn } = this;
    if (endpoint === this.endpoint.value) return { name: this.displayName.value, mark: { person: person.value || endpoint, moderator: moderator.value, loggedIn: loggedIn.value } };
    const participant = this.participants.value.find(({ id }) => id === endpoint);
    return participant ? namedOf(participant) : { name: '' };
  }

  /** @param others further people whose names count, such as those in the lobby */
  badge(who: Named, others?: Bearers): Badge {
    const badge = badgeOf(who, this.logins.value, this.#bearers.value);
    return badge.tag === '' && others ? badgeOf(who, this.logins.value, others) : badge;
  }

  /** Returns the first track of a participant's camera, screen or microphone, or null if there is none to play. */
  trackOf(owner: string, kind: Kind, screen = false): MediaStreamTrack | null {
    if (this.unreadable.value.has(owner)) return null;
    for (const { slot, track } of this.media.value.values()) {
      if (slot.owner === owner && slot.kind === kind && isScreen(slot) === screen) return track;
    }
    return null;
  }

  name(endpoint: string): string {
    if (endpoint === this.endpoint.value) return this.displayName.value;
    return this.participants.value.find(({ id }) => id === endpoint)?.name ?? '';
  }

  setParticipant(participant: Participant): void {
    const before = this.participants.value;
    const at = before.findIndex(({ id }) => id === participant.id);
    this.participants.value = at < 0 ? [...before, participant] : before.with(at, participant);
  }

  setLost(endpoint: string, lost: boolean): void {
    const rest = [...this.lost.value].filter((id) => id !== endpoint);
    this.lost.value = new Set(lost ? [...rest, endpoint] : rest);
  }

  /** @param why undefined if the participant's media can be played */
  setUnreadable(endpoint: string, why: Unreadable | undefined): void {
    const before = this.unreadable.peek();
    if (before.get(endpoint) === why) return;
    const rest = [...before].filter(([id]) => id !== endpoint);
    this.unreadable.value = new Map(why ? [...rest, [endpoint, why]] : rest);
  }

  removeParticipant(endpoint: string): void {
    this.setLost(endpoint, false);
    this.participants.value = this.participants.value.filter(({ id }) => id !== endpoint);
    this.setUnreadable(endpoint, undefined);
    if (this.dominant.value === endpoint) this.dominant.value = '';
  }

  addChat(line: Omit<ChatLine, 'key'>): void {
    const before = this.chat.value;
    this.setChat([...before, { ...line, key: lastKey(before) + 1 }]);
  }

  setChat(lines: readonly ChatLine[]): void {
    this.chat.value = lines.slice(-CHAT_LINES);
  }
}

/** Returns the key of the line that has arrived last, 0 for none. */
export function lastKey(lines: readonly ChatLine[]): number {
  return Math.max(0, ...lines.map(({ key }) => key));
}

export function namedOf({ id, name, moderator, person, loggedIn = false }: Participant): Named {
  return { name, mark: { person: person || id, moderator, loggedIn } };
}

function isScreen(slot: Slot): boolean {
  return slot.videoType.startsWith('desktop');
}
