/**
 * Joins a room: sends the conference request and the join presence together. A user who may not create the room waits
 * for a host or logs in. Both requests are repeated every few seconds, so a waiting user joins automatically.
 */
import { record } from '../diagnostics/log';
import type { RoomPresence } from '../xmpp/muc';
import { readConferenceIq } from '../xmpp/conference';
import { RequestError } from '../xmpp/iq';
import { errorReason, NO_REASON, type Reason } from '../xmpp/reason';
import { ENTRANCE } from '../errors/entrance';
import { explainThrottling, translate } from '../errors/texts';
import { explain } from './endings';
import type { Person } from './person';
import type { State } from '../state/state';

const RETRY_DELAY = 1_000;
const RETRY_DELAY_MAX = 30_000;
/** A user who waits for a host retries after this time, with jitter. */
export const HOST_POLL_INTERVAL = 5_000;

export interface JoinTransport {
  request(iq: Element): Promise<Element>;
  /** Sends the join presence. */
  join(): void;
  inside(): boolean;
  /** The room admits guests only through this lobby. */
  lobby(jid: string): void;
  /** The join has been rejected for good. */
  closed(reason: string): void;
  /** The request failed, and a new stream should be tried. */
  failed(): void;
}

export class JoinFlow {
  password = '';
  /** The user has agreed to join a recorded meeting, or has been inside, where everybody is told. */
  informed = false;
  /** what the user agreed to before the lobby; they are asked again only if more has begun during the wait */
  #agreed: RoomPresence['recorded'] = [];
  /** the message for the password prompt if no password has been tried */
  #why = '';
  /** the focus has reported the room as ready */
  #ready = false;
  /** numbers the requests; only the latest one matters */
  #latest = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly state: State,
    private readonly person: Person,
    private readonly transport: JoinTransport,
  ) {}

  /** Sends the conference request and, unless already in the room, the join. A "not ready" response arrives before the room's error. */
  async enter(): Promise<void> {
    this.stop();
    const mine = this.#latest;
    const { session } = this.person;
    this.#ready = false;
    try {
      for (let pause = RETRY_DELAY; !this.#ready; pause = Math.min(pause * 2, RETRY_DELAY_MAX)) {
        const asked = this.transport.request(this.person.request(session, this.state.room.peek()));
        if (!this.transport.inside()) this.transport.join();
        const answer = readConferenceIq(await asked);
        if (mine !== this.#latest) return;
        this.#ready = answer.ready;
        this.person.known(answer, session);
        if (!this.#ready) await new Promise((resolve) => setTimeout(resolve, pause));
        if (mine !== this.#latest || this.#retry !== undefined) return;
      }
    } catch (error) {
      if (mine === this.#latest) this.#requestFailed(error, session);
    }
  }

  /** Handles the room's rejection of the join. */
  refused({ condition, waits, reason, lobby, pass, recorded, encryption }: RoomPresence): void {
    if (encryption) {
      this.transport.closed(explain(`encryption_${encryption}`));
    } else if (condition === 'not-authorized') {
      this.#cancelRetry();
      this.state.ending.value = this.password === '' ? this.#why : reason.text === '' ? explain('wrong-password') : explainThrottling(Number(reason.params['seconds']));
      this.state.reconnecting.value = false;
      this.state.advance('ask-password');
    } else if (recorded.length > 0) {
      if (this.informed) return; // the answer to an earlier join
      if (recorded.every((mode) => this.#agreed.includes(mode))) {
        this.informed = true;
        return void this.enter();
      }
      this.stop();
      this.state.recorded.value = recorded;
      this.state.reconnecting.value = false;
      this.state.advance('ask-consent');
    } else if (lobby !== '') {
      this.stop();
      if (this.informed && this.state.recorded.peek().length > 0) [this.#agreed, this.informed] = [this.state.recorded.peek(), false];
      this.transport.lobby(lobby);
    } else if (reason.code === 'token_expired' || reason.code === 'token_invalid') {
      this.transport.failed(); // a new stream presents the token again, and the page handles its refusal there
    } else if (waits || pass === '' || reason.code === 'link_retired') {
      // A node also calls a link retired whose room it has not heard of yet.
      this.#wait(reason);
    } else if (this.#ready) {
      this.transport.closed(translate(reason, ENTRANCE) || explain(condition, condition === 'forbidden' ? reason : NO_REASON));
    }
  }

  /** Handles removal from a room that turned out to be locked. Any password that was given was wrong. */
  lockedOut(): void {
    this.password = '';
    this.#why = explain('room_locked');
  }

  stop(): void {
    this.#latest++;
    this.#cancelRetry();
  }

  #cancelRetry(): void {
    clearTimeout(this.#retry);
    this.#retry = undefined;
  }

  #requestFailed(error: unknown, session: string): void {
    record('join-refused', error);
    const condition = error instanceof RequestError ? error.condition : '';
    if (session !== '' && (condition === 'not-acceptable' || condition === 'session-invalid')) {
      this.person.forget();
      void this.enter();
    } else if (this.transport.inside()) {
      return;
    } else if (condition === 'not-authorized') {
      this.#wait(errorReason((error as RequestError).stanza));
    } else if (condition === 'not-allowed') {
      this.transport.closed(explain('wrong-region'));
    } else if (condition === 'forbidden') {
      this.transport.closed(explain(condition));
    } else {
      this.transport.failed();
    }
  }

  /** Both the focus and the room report this. The first report starts the retry timer. */
  #wait(why: Reason): void {
    this.state.waiting.value = why;
    this.state.advance('wait');
    this.state.reconnecting.value = false;
    this.#retry ??= setTimeout(() => void this.enter(), HOST_POLL_INTERVAL * (0.8 + Math.random() * 0.4));
  }
}
