/**
 * The way into a room: the focus is asked for it and the room entered in one go. Who may not open it waits for a host, or logs in: both are asked again
 * every few seconds, so whoever waits comes in by itself.
 */
import type { RoomPresence } from '../xmpp/muc';
import { readConferenceIq } from '../xmpp/conference';
import { errorText, RequestError } from '../xmpp/iq';
import { explain } from './endings';
import type { Person } from './person';
import type { State } from './state';

const RETRY_DELAY = 1_000;
const RETRY_DELAY_MAX = 30_000;
/** Who waits for a host asks again after that, a little sooner or later than others. */
export const HOST_POLL_INTERVAL = 5_000;

export interface JoinTransport {
  request(iq: Element): Promise<Element>;
  /** Sends the presence that joins. */
  join(): void;
  inside(): boolean;
  /** One will not come in. */
  closed(reason: string): void;
  /** There is no answer: another stream is to be tried. */
  failed(): void;
}

export class JoinFlow {
  password = '';
  /** why the password is asked for, when none was tried */
  #why = '';
  /** what the focus said: the room is ready */
  #ready = false;
  /** counts requests: only the latest one matters */
  #latest = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly state: State,
    private readonly person: Person,
    private readonly transport: JoinTransport,
  ) {}

  /** Asks for the room and enters it at once, if one is not inside; an answer that it is not ready yet comes before the room's refusal. */
  async enter(): Promise<void> {
    this.stop();
    const mine = this.#latest;
    const { session } = this.person;
    this.#ready = false;
    try {
      for (let pause = RETRY_DELAY; !this.#ready; pause = Math.min(pause * 2, RETRY_DELAY_MAX)) {
        const asked = this.transport.request(this.person.request());
        if (!this.transport.inside()) this.transport.join();
        const answer = readConferenceIq(await asked);
        if (mine !== this.#latest) return;
        this.#ready = answer.ready;
        this.person.known(answer);
        if (!this.#ready) await new Promise((resolve) => setTimeout(resolve, pause));
        if (mine !== this.#latest || this.#retry !== undefined) return;
      }
    } catch (error) {
      if (mine === this.#latest) this.#requestFailed(error, session);
    }
  }

  /** The room does not let one in. */
  refused({ condition, waits, reason }: RoomPresence): void {
    if (condition === 'not-authorized') {
      this.#cancelRetry();
      this.state.ending.value = this.password === '' ? this.#why : explain('wrong-password');
      this.state.reconnecting.value = false;
      this.state.phase.value = 'password';
    } else if (waits) {
      this.#wait(reason);
    } else if (this.#ready) {
      this.transport.closed(explain(condition));
    }
  }

  /** One was in a room that has turned out to be locked. A password that one gave was not the room's. */
  lockedOut(): void {
    this.password = '';
    this.#why = explain('locked-out');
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
    const condition = error instanceof RequestError ? error.condition : '';
    if (session !== '' && (condition === 'not-acceptable' || condition === 'session-invalid')) {
      this.person.forget();
      void this.enter();
    } else if (this.transport.inside()) {
      return;
    } else if (condition === 'not-authorized') {
      this.#wait(errorText((error as RequestError).stanza));
    } else if (condition === 'not-allowed') {
      this.transport.closed(explain('wrong-region'));
    } else if (condition === 'forbidden') {
      this.transport.closed(explain(condition));
    } else {
      this.transport.failed();
    }
  }

  /** Focus and room both say so: the first answer counts. */
  #wait(why: string): void {
    this.state.waiting.value = why;
    this.state.phase.value = 'waiting';
    this.state.reconnecting.value = false;
    this.#retry ??= setTimeout(() => void this.enter(), HOST_POLL_INTERVAL * (0.8 + Math.random() * 0.4));
  }
}
