/**
 * Our place in the meeting: in the lobby, the main room or a breakout room. It follows the rooms' presence and messages,
 * and decides what happens when a room refuses or removes us.
 */
import { batch } from '@preact/signals';
import { record } from '../diagnostics/log';
import { t } from '../settings/language';
import { remembered } from '../settings/storage';
import { readPresence, type RoomPresence } from '../xmpp/muc';
import { FOCUS, bare } from '../xmpp/names';
import type { RecordingStatus } from '../xmpp/recording';
import { attribute } from '../xmpp/xml';
import type { Connection } from './connection';
import { explain } from './endings';
import { JoinFlow } from './join';
import { LobbyWait } from './lobbywait';
import type { Person } from './person';
import type { Self } from './self';
import type { State } from '../state/state';
import { Ticket } from './ticket';
import { Transfer } from './transfer';

const LEAVE_WAIT = 1_000;

export interface MembershipEvents {
  /** We have joined a room. @param first we have not been in this meeting before */
  entered(first: boolean): void;
  /** We are no longer in the room, and what we knew of it is void. */
  vacated(): void;
  /** The presence of another occupant of our room. */
  occupant(presence: RoomPresence): void;
  /** The focus of our room reports on a recording or a live stream. */
  recording(status: RecordingStatus): void;
  /** A message from our room. */
  message(stanza: Element): void;
  /** Returns the host key to present, '' for none. */
  hostKey(): string;
  notify(text: string): void;
  /** The meeting is full, and we may watch it. */
  overflowed(pass: string): void;
  /** We cannot stay in the meeting. */
  ended(reason: string): void;
}

export class Membership {
  readonly joinFlow: JoinFlow;
  readonly transfer: Transfer;
  readonly #lobbyWait: LobbyWait;
  readonly #ticket: Ticket;
  /** We were in this meeting before a reload, a lost connection or a change of rooms. */
  #returning: boolean;
  #left: (() => void) | undefined;

  /** @param main JID of the main room */
  constructor(
    private readonly state: State,
    private readonly main: string,
    private readonly connection: Connection,
    person: Person,
    private readonly self: Self,
    private readonly events: MembershipEvents,
  ) {
    state.room.value = main;
    this.#ticket = new Ticket(main, person);
    this.#returning = this.#ticket.value !== '';
    this.joinFlow = new JoinFlow(state, person, {
      request: (iq) => connection.request(iq),
      join: () => this.sendJoin(),
      inside: () => state.inside.value,
      lobby: (jid) => this.#lobbyWait.enter(jid),
      closed: (reason) => (this.#inBreakoutRoom() ? this.#fallBack() : events.ended(reason)),
      failed: () => (this.#inBreakoutRoom() ? this.#fallBack() : this.rejoinLater(explain('conference-request'))),
    });
    this.#lobbyWait = new LobbyWait(state, connection, {
      waiting: () => this.#connected(),
      admitted: (password) => {
        this.joinFlow.password = password || this.joinFlow.password;
        void this.joinFlow.enter();
      },
      closed: (reason) => events.ended(reason),
      restarting: () => this.rejoinLater(explain('restart')),
    });
    this.transfer = new Transfer(state, main, {
      leave: () => {
        state.inside.value = false;
        self.leave('switch_room');
        state.advance('enter');
        if (state.hand.peek()) self.raiseHand(false);
        events.vacated();
      },
      join: (room) => {
        this.#vacate(room);
        state.advance('enter');
        void this.joinFlow.enter();
      },
    });
  }

  /** '' for none */
  get ticket(): string {
    return this.#ticket.value;
  }

  /** A new stream is bound. */
  online(): void {
    const phase = this.state.phase.value;
    // At a prompt, a join could create the room before its participants are back from a restart.
    if (phase === 'password' || phase === 'consent') this.#connected();
    else if (phase === 'lobby') this.#lobbyWait.resume();
    else if (phase !== 'ready') void this.joinFlow.enter();
  }

  sendJoin(): void {
    const { password, informed } = this.joinFlow;
    this.self.join(this.#inBreakoutRoom() ? {} : { password, ticket: this.#ticket.value, seat: this.#ticket.seat, hostKey: this.events.hostKey(), grant: remembered('stageGrant'), ask: !informed });
  }

  /** Leaves for good, and resolves when the room has confirmed it. */
  async leave(): Promise<void> {
    this.#ticket.forget();
    this.#lobbyWait.leave();
    if (!this.state.inside.value) return;
    this.self.leave();
    await new Promise<void>((resolve) => {
      this.#left = resolve;
      setTimeout(resolve, LEAVE_WAIT);
    });
  }

  /** Leaves without waiting, and keeps what a reload needs. */
  leaveAtOnce(): void {
    this.#lobbyWait.leave();
    if (this.state.inside.value) this.self.leave();
  }

  forgetTicket(): void {
    this.#ticket.forget();
  }

  /** Whoever stays in the meeting as a guest keeps their place, until the page is closed. */
  loggedOut(): void {
    if (this.state.phase.value === 'joined') this.#ticket.unstore();
    else this.#ticket.forget();
  }

  /** Presents a new host key. In a breakout room it waits for the return. */
  presentHostKey(): void {
    if (!this.connection.bound || this.#inBreakoutRoom() || this.transfer.leaving) return;
    const phase = this.state.phase.value;
    if (phase === 'joined') {
      this.sendJoin();
    } else if (phase === 'lobby') {
      this.#lobbyWait.leave();
      this.state.advance('enter');
      void this.joinFlow.enter();
    } else if (phase === 'joining' || phase === 'waiting') {
      void this.joinFlow.enter();
    }
  }

  stop(): void {
    this.joinFlow.stop();
    this.#lobbyWait.stop();
    this.transfer.stop();
    this.#vacate(this.main);
  }

  /** Rejoins with a new stream. */
  rejoinLater(reason: string): void {
    this.joinFlow.stop();
    this.#lobbyWait.pause();
    this.transfer.interrupt();
    this.connection.reopenLater();
    batch(() => {
      this.#vacate(this.main);
      this.state.ending.value = reason;
      this.state.reconnecting.value = true;
    });
  }

  /** Handles a presence or a message. @returns whether it came from the room that we are in, or wait for */
  take(stanza: Element): boolean {
    const from = attribute(stanza, 'from');
    const room = bare(from);
    const current = room === this.state.room.value;
    if (stanza.nodeName === 'message') {
      if (from === this.main && this.state.phase.value !== 'left') this.#ticket.take(stanza);
      if (from === this.main) this.#lobbyWait.takeMessage(stanza);
      if (current) this.events.message(stanza);
      return current;
    }
    const waiting = room !== '' && room === this.#lobbyWait.lobby;
    if (waiting) this.#lobbyWait.takePresence(readPresence(stanza));
    else if (current) this.#presence(readPresence(stanza));
    return waiting || current;
  }

  #presence(presence: RoomPresence): void {
    const own = presence.self || presence.nick === this.state.endpoint.value;
    if (own && presence.type === 'unavailable') this.#removed(presence);
    else if (this.transfer.leaving) return;
    else if (presence.type === 'error') this.#refused(presence);
    else if (own) this.#present(presence);
    else if (presence.nick === FOCUS && presence.recording) this.events.recording(presence.recording);
    else if (presence.nick !== FOCUS && presence.nick !== '') this.events.occupant(presence);
  }

  #refused(presence: RoomPresence): void {
    if (this.state.inside.value || this.state.phase.value === 'left') return;
    record('join-refused', presence.condition);
    if (this.#inBreakoutRoom()) this.#fallBack();
    else if (presence.pass) this.events.overflowed(presence.pass);
    else this.joinFlow.refused(presence);
    // Moderators would go on seeing an admitted guest knock.
    if (this.state.phase.value === 'consent' || presence.pass === '') this.#lobbyWait.leave();
  }

  #present({ moderator, rights, person, loggedIn }: RoomPresence): void {
    const { state } = this;
    state.moderator.value = moderator;
    state.rights.value = rights;
    state.loggedIn.value = loggedIn;
    if (state.inside.value || state.phase.value === 'left') return;
    this.#lobbyWait.stop();
    const first = !this.#returning;
    this.#returning = true;
    this.joinFlow.informed = true;
    batch(() => {
      state.person.value = person || state.endpoint.value;
      state.advance('admit');
      state.inside.value = true;
      this.#connected();
      this.events.entered(first);
    });
    this.transfer.proceed();
  }

  #removed(presence: RoomPresence): void {
    this.#left?.();
    if (this.state.phase.value === 'left') return;
    const kicked = presence.statuses.includes('307');
    if (presence.shutdown) {
      this.rejoinLater(explain('restart'));
    } else if (presence.lockedOut) {
      this.#ticket.forgetSeat();
      this.joinFlow.lockedOut();
      this.rejoinLater(explain('room_locked'));
    } else if (this.transfer.leaving && !kicked && (!presence.destroyed || presence.venue !== '')) {
      this.transfer.left();
    } else if (presence.venue !== '' && this.#inBreakoutRoom()) {
      this.transfer.fallBack();
    } else {
      this.#ticket.forgetSeat();
      this.state.removed.value = presence.kicked;
      this.events.ended(explain(presence.destroyed ? 'destroyed' : kicked ? 'kicked' : 'removed', presence.reason));
    }
  }

  #fallBack(): void {
    this.transfer.fallBack();
    this.events.notify(t('That breakout room is not available.'));
  }

  /** @param next JID of the room that we will join */
  #vacate(next: string): void {
    batch(() => {
      this.state.inside.value = false;
      this.state.room.value = next;
      this.events.vacated();
    });
  }

  #connected(): void {
    this.connection.resetBackOff();
    this.state.reconnecting.value = false;
    this.state.ending.value = '';
  }

  #inBreakoutRoom(): boolean {
    return this.state.room.peek() !== this.main;
  }
}
