/**
 * The key engine: decides when our sender key changes and who is told what. It has no clock and does no cryptography.
 * Times are in ms.
 *
 * There is one kind of message, and it has all that its sender has to say to its receiver. So only the newest counts,
 * and nothing is queued. Nobody leads, so a room may split and merge.
 */
import { Bucket } from './bucket';
import { Keyring, MAX_STEP, type Key } from './keyring';

export interface KeyMessage<Secret> {
  /** the key in use, and the next one if there is one */
  keys: Key<Secret>[];
  /** the newest generation that the sender holds of the receiver's keys, 0 for none */
  acknowledged: number;
  wantsReply: boolean;
}

export type Route = 'bridge' | 'xmpp';

export interface Outgoing<Secret> {
  to: string;
  message: KeyMessage<Secret>;
  routes: Route[];
}

export interface Secrets<Secret> {
  random(): Secret;
  ratchet(secret: Secret): Secret;
}

const RENEWAL_INTERVAL = 1_000;
/** The longest wait for acknowledgements of a new key. */
const ACKNOWLEDGE_TIMEOUT = 1_000;
/** The longest use of a key after one of its holders has left. It cuts the wait short if the new key was made late. */
const LEAVE_TIMEOUT = 1_500;
const REPEAT_INTERVAL = 250;
/** After so many attempts the interval doubles, and XMPP is tried too: the receiver may have no bridge channel. */
const QUICK_ATTEMPTS = 4;
const MAX_REPEAT_INTERVAL = 4_000;

interface Peer<Secret> {
  readonly keyring: Keyring<Secret>;
  /** the newest generation of ours that it holds */
  acknowledged: number;
  /** we lack a key of its */
  missing: boolean;
  wantsReply: boolean;
  /** how its last message came */
  route: Route;
  attempts: number;
  sentAt: number;
  dueAt: number;
}

export class KeyEngine<Secret> {
  readonly #peers = new Map<string, Peer<Secret>>();
  /** Both stay below the node's limits, which are 250 messages and 20 stanzas a second, and leave room for other traffic. */
  readonly #budget = { bridge: new Bucket(225, 400), xmpp: new Bucket(10, 60) };
  #bridgeOpen = false;
  #current: Key<Secret>;
  /** whether anything has been encrypted with the current key */
  #used = false;
  #next: { key: Key<Secret>; deadline: number } | undefined;
  #renewedAt = -Infinity;
  /** when the first holder of our newest key left */
  #leftAt: number | undefined;
  #counter = 0n;

  constructor(private readonly secrets: Secrets<Secret>) {
    this.#current = { generation: 1, step: 0, secret: secrets.random() };
  }

  /** the generation in use */
  get generation(): number {
    return this.#current.generation;
  }

  /** the first generation that is unknown to all who have left so far */
  get safeGeneration(): number {
    return this.#newest.generation + (this.#leftAt === undefined ? 0 : 1);
  }

  get #newest(): Key<Secret> {
    return this.#next?.key ?? this.#current;
  }

  /** Returns the counter for one encryption. All keys share it and it never restarts, so no nonce repeats. */
  count(): bigint {
    return this.#counter++;
  }

  /** Returns the key to encrypt with. */
  use(): Key<Secret> {
    this.#used = true;
    return this.#current;
  }

  keyring(id: string): Keyring<Secret> | undefined {
    return this.#peers.get(id)?.keyring;
  }

  /** Adds a participant whose proof is valid. It gets no key that has been used before. */
  join(id: string, now: number): void {
    if (this.#peers.has(id)) return;
    if (this.#used && this.#current.step < MAX_STEP) this.#switchTo(this.#ratchet(this.#current));
    if (this.#used) {
      this.#switchTo(this.#next?.key ?? this.#renew(now));
      this.#next = undefined;
    }
    const keyring = new Keyring<Secret>((key) => this.#ratchet(key));
    this.#peers.set(id, { keyring, acknowledged: 0, missing: true, wantsReply: false, route: 'bridge', attempts: 0, sentAt: -Infinity, dueAt: now });
  }

  leave(id: string, now: number): void {
    if (this.#peers.delete(id)) this.#leftAt ??= now;
  }

  /** Takes an authentic message that is newer than all others from its sender. */
  receive(from: string, { keys, acknowledged, wantsReply }: KeyMessage<Secret>, route: Route, now: number): void {
    const peer = this.#peers.get(from);
    if (!peer) return;
    for (const key of keys) peer.keyring.add(key, now);
    peer.acknowledged = acknowledged;
    peer.missing = false;
    peer.wantsReply = wantsReply;
    peer.route = route;
    if (wantsReply) peer.dueAt = Math.min(peer.dueAt, now);
    if (!this.#awaits(peer)) peer.attempts = 0;
  }

  /** Asks a participant for a key that it has used and we lack. */
  ask(id: string): void {
    const peer = this.#peers.get(id);
    if (!peer) return;
    peer.missing = true;
    peer.dueAt = Math.min(peer.dueAt, peer.sentAt + REPEAT_INTERVAL);
  }

  /** The bridge channel keeps nothing, so all that is unanswered is repeated when it opens. */
  setBridge(open: boolean, now: number): void {
    this.#bridgeOpen = open;
    if (open) this.#startOver(now);
  }

  /** Returns the messages to send now. Call it after each event, and several times per repeat interval. */
  poll(now: number): Outgoing<Secret>[] {
    this.#rotate(now);
    const due: [string, Peer<Secret>][] = [];
    for (const [id, peer] of this.#peers) {
      peer.keyring.expire(now);
      if (peer.dueAt <= now && (peer.wantsReply || this.#awaits(peer))) due.push([id, peer]);
    }
    return due.sort(([, a], [, b]) => a.dueAt - b.dueAt).flatMap(([id, peer]) => this.#send(id, peer, now));
  }

  #rotate(now: number): void {
    const next = this.#next;
    if (next && (now >= next.deadline || [...this.#peers.values()].every(({ acknowledged }) => acknowledged === next.key.generation))) {
      this.#switchTo(next.key);
      this.#next = undefined;
    }
    if (this.#leftAt === undefined || now < this.#renewedAt + RENEWAL_INTERVAL) return;
    const deadline = Math.min(now + ACKNOWLEDGE_TIMEOUT, this.#leftAt + LEAVE_TIMEOUT);
    this.#next = { key: this.#renew(now), deadline };
  }

  #renew(now: number): Key<Secret> {
    this.#renewedAt = now;
    this.#leftAt = undefined;
    this.#startOver(now);
    return { generation: this.#newest.generation + 1, step: 0, secret: this.secrets.random() };
  }

  #ratchet({ generation, step, secret }: Key<Secret>): Key<Secret> {
    return { generation, step: step + 1, secret: this.secrets.ratchet(secret) };
  }

  #switchTo(key: Key<Secret>): void {
    this.#current = key;
    this.#used = false;
  }

  #startOver(now: number): void {
    for (const peer of this.#peers.values()) {
      peer.attempts = 0;
      peer.dueAt = Math.min(peer.dueAt, now);
    }
  }

  #awaits(peer: Peer<Secret>): boolean {
    return peer.missing || peer.acknowledged !== this.#newest.generation;
  }

  #send(to: string, peer: Peer<Secret>, now: number): Outgoing<Secret>[] {
    const routes: Route[] = [];
    if (this.#bridgeOpen) {
      if (!this.#budget.bridge.take(now)) return [];
      routes.push('bridge');
    }
    const needsXmpp = !this.#bridgeOpen || peer.route === 'xmpp' || peer.attempts >= QUICK_ATTEMPTS;
    if (needsXmpp && this.#budget.xmpp.take(now)) routes.push('xmpp');
    if (routes.length === 0) return [];
    const wantsReply = this.#awaits(peer);
    peer.wantsReply = false;
    peer.sentAt = now;
    peer.dueAt = now + Math.min(REPEAT_INTERVAL * 2 ** Math.max(0, peer.attempts + 1 - QUICK_ATTEMPTS), MAX_REPEAT_INTERVAL);
    if (wantsReply) peer.attempts++;
    const keys = this.#next ? [this.#current, this.#next.key] : [this.#current];
    return [{ to, routes, message: { keys, acknowledged: peer.keyring.generation, wantsReply } }];
  }
}
