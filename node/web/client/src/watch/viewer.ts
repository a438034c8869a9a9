/** Keeps a viewer connected: waits for the broadcast, asks for what the node wants, and moves on when a node is gone. */
import { signal } from '@preact/signals';
import type { Person } from '../meeting/person';
import { NO_REASON } from '../xmpp/reason';
import { ViewerCaptions } from './captions';
import { Channel } from './channel';
import { ViewerPolls } from './polls';
import { Questions } from './questions';
import { Spare } from './spare';
import { WhepSession, type Refusal } from './whep';

export type Phase = 'connecting' | 'waiting' | 'playing' | 'reconnecting' | 'ended' | 'busy' | 'blocked' | 'locked' | 'login' | 'forbidden' | 'retired';

const RETRY_INTERVAL = 3_000;
const MAX_RETRY_INTERVAL = 60_000;
/** The viewers of a node that has died spread their requests over this time. */
const FAILOVER_SPREAD = 500;
/** A node that is cut off from the meeting knows of no broadcast, so another one is asked now and then. */
const POLLS_PER_SECOND_OPINION = 6;
const PASS = /^pass-[0-9a-f]{64}$/;

export class Viewer {
  readonly phase = signal<Phase>('connecting');
  readonly tracks = signal<WhepSession['tracks'] | null>(null);
  readonly channel = new Channel();
  readonly questions = new Questions(this.channel);
  readonly polls = new ViewerPolls(this.channel);
  readonly captions = new ViewerCaptions(this.channel);
  /** whether the secret was typed and not taken from the link */
  typed = false;
  #session: WhepSession | null = null;
  #hasPlayed = false;
  #stopped = false;
  #wake = (): void => undefined;

  /** @param secret the viewer key, or '' */
  constructor(
    private secret: string,
    private readonly person: Pick<Person, 'token' | 'session' | 'refuse' | 'forget'>,
  ) {}

  enterPassword(password: string): void {
    [this.secret, this.typed] = [password, true];
    this.phase.value = 'connecting';
    this.retry();
  }

  /** Ends the pause before the next attempt. */
  retry(): void {
    this.#wake();
  }

  stop(): void {
    this.#stopped = true;
    this.#session?.close();
    this.#wake();
  }

  /** @param endpoints of WHEP at several nodes, the preferred one first */
  async watch(endpoints: readonly string[]): Promise<void> {
    const nodes = [...endpoints];
    const moveOn = (): void => void nodes.push(nodes.shift()!);
    let [failures, polls] = [0, 0];
    let answered = false;
    let denials = 0;
    // Once the room's node may have failed, no node is to forward to it.
    let mediaFailed = false;
    const gathers = (endpoint: string): boolean => endpoint === endpoints[0] && !mediaFailed;
    while (!this.#stopped) {
      // A browser allows only so many peer connections, so a refused offer is used again.
      const session = (this.#session ??= new WhepSession());
      const token = this.person.token || this.person.session;
      const offer = (endpoint: string): Promise<Refusal | null> =>
        session.offer(endpoint, bearer(token, this.secret), { gather: gathers(endpoint) });
      let refusal = answered ? null : await offer(nodes[0]!);
      answered = false;
      if (refusal?.wantsLogin && token !== '') {
        // An expired login must not keep a viewer from a broadcast that guests may watch.
        if (token === this.person.token) this.person.refuse(NO_REASON);
        else this.person.forget();
        continue;
      }
      if (refusal?.status === 409 && nodes.length > 1 && polls++ % POLLS_PER_SECOND_OPINION === 0) {
        const other = nodes.splice(1, 1)[0]!;
        if ((await offer(other)) === null) refusal = null;
        nodes.splice(refusal ? nodes.length : 0, 0, other);
      }
      const spares = nodes.slice(1);
      if (spares.length > 0 && gathers(nodes[0]!)) spares.push(nodes[0]!); // it may only have forwarded the offer
      const spare = new Spare(spares, () => bearer(this.person.token || this.person.session, this.secret));
      const outcome = refusal ? this.#explain(refusal) : await this.#play(session, spare);
      const next = spare.take();
      if (!refusal) [mediaFailed, denials] = [outcome !== 'closed', 0];
      if (outcome === 'locked' && PASS.test(this.secret)) {
        moveOn(); // a node of an older release knows no passes
        if (++denials % nodes.length !== 0) continue;
      }
      if (next) {
        while (nodes[0] !== next.endpoint) moveOn();
        [this.#session, answered, failures, polls] = [next.session, true, 0, 0];
      } else if (outcome === 'unreachable' || outcome === 'busy' || outcome === 'blocked') {
        moveOn();
        if (++failures % nodes.length !== 0) continue;
        this.phase.value = outcome === 'unreachable' ? 'reconnecting' : outcome;
        await this.#pause(retryInterval(refusal));
      } else if (outcome === 'closed' || outcome === 'lost') {
        if (outcome === 'lost') moveOn();
        [failures, polls] = [0, 0];
        await this.#pause(FAILOVER_SPREAD);
      } else {
        failures = 0;
        this.phase.value = outcome;
        // A node also calls a link retired whose room it has not heard of yet.
        await this.#pause(['waiting', 'ended', 'retired'].includes(outcome) ? retryInterval(refusal) : Infinity);
      }
    }
    this.#session?.close();
  }

  async #play(session: WhepSession, spare: Spare): Promise<'closed' | 'lost' | 'blocked'> {
    const ending = await session.run(() => {
      this.#hasPlayed = true;
      this.channel.attach(session.channel);
      this.tracks.value = session.tracks;
      this.phase.value = 'playing';
    }, spare);
    session.close();
    this.#session = this.tracks.value = null;
    if (this.phase.peek() === 'playing') this.phase.value = 'reconnecting';
    return ending === 'failed' ? 'blocked' : ending;
  }

  #explain({ status, wantsLogin }: Refusal): Exclude<Phase, 'connecting' | 'playing' | 'reconnecting'> | 'unreachable' {
    if (status === 401) return wantsLogin ? 'login' : 'locked';
    if (status === 403) return 'forbidden';
    if (status === 410) return 'retired';
    if (status === 409) return this.#hasPlayed ? 'ended' : 'waiting';
    return status === 429 || status === 503 ? 'busy' : 'unreachable';
  }

  /** Waits for between a half and the whole of a time, so that an audience does not ask all at once. */
  #pause(time: number): Promise<void> {
    if (this.#stopped) return Promise.resolve();
    return new Promise((resolve) => {
      this.#wake = resolve;
      if (time < Infinity) setTimeout(resolve, time * (0.5 + Math.random() / 2));
    });
  }
}

/** The pause that follows is at least as long as the node has asked for. */
function retryInterval(refusal: Refusal | null): number {
  return Math.min(2 * (refusal?.retryAfter || RETRY_INTERVAL), MAX_RETRY_INTERVAL);
}

function bearer(token: string, secret: string): string {
  return [token, encodeURIComponent(secret)].filter((part) => part !== '').join('~');
}
