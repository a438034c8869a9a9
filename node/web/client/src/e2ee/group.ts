/** One stay in one room. It drives the key engine: verifies who joins, encrypts the engine's messages, and applies the sender keys. */
import { fromBase64url, toBase64url } from './base64url';
import { concat, type Bytes } from './bytes';
import { KeyEngine, type Outgoing, type Route } from './engine';
import { splitFrame, type Track } from './frame';
import { Identity, type Proof } from './identity';
import { decodeKeyMessage, encodeKeyMessage } from './keymessage';
import { Pair } from './pair';
import { senderSecrets, sframeKey, splitKid, type SenderSecret } from './senderkey';
import { parseCiphertext, type Ciphertext } from './sframe';

/** `ready`: we hold the participant's key. `invalid`: its presence does not prove that it has our link, and it gets no key. */
export type KeyStatus = 'waiting' | 'ready' | 'invalid';

export interface GroupEvents {
  send(to: string, data: string, route: Route): void;
  status(id: string, status: KeyStatus): void;
}

/** `early`: the key may yet come. `refused`: forged, replayed, or under a key that we will never get. */
export type Failure = 'early' | 'refused';

/** In ms. */
const POLL_INTERVAL = 50;
/** Further identities are refused. To forget one would let the node replay its messages. */
const MAX_PAIRS = 10_000;
/** In characters. It fits the longest chat message. */
const MAX_SEALED_LENGTH = 32_768;
const NO_METADATA = new Uint8Array();

export function readSealed(data: string): Ciphertext | undefined {
  const bytes = data.length <= MAX_SEALED_LENGTH ? fromBase64url(data) : undefined;
  return bytes && parseCiphertext(bytes);
}

export class Group {
  readonly engine = new KeyEngine(senderSecrets);
  readonly #identity: Promise<Identity>;
  /** by endpoint id and public key, also of those who have left */
  readonly #pairs = new Map<string, Pair>();
  /** who is present and has a valid proof, by endpoint id */
  readonly #members = new Map<string, Pair>();
  readonly #timer = setInterval(() => this.#poll(), POLL_INTERVAL);
  #waiting: (() => void)[] = [];
  /** Keeps joins, leaves and messages in their order, although WebCrypto is asynchronous. */
  #queue: Promise<unknown> = Promise.resolve();
  #closed = false;

  constructor(
    secret: Bytes,
    room: string,
    readonly endpoint: string,
    private readonly events: GroupEvents,
  ) {
    this.#identity = Identity.create(secret, room, endpoint);
  }

  get closed(): boolean {
    return this.#closed;
  }

  async proof(): Promise<Proof> {
    return (await this.#identity).proof;
  }

  /** Another proof under a known endpoint id counts as a leave and a join. */
  add(id: string, proof: Proof | undefined): Promise<void> {
    return this.#change(async () => {
      const pair = proof && (await this.#pair(id, proof));
      if (this.#closed || (pair && pair === this.#members.get(id))) return;
      this.#drop(id);
      this.events.status(id, pair ? 'waiting' : 'invalid');
      if (!pair) return;
      this.#members.set(id, pair);
      this.engine.join(id, performance.now());
    });
  }

  remove(id: string): Promise<void> {
    return this.#change(() => this.#drop(id));
  }

  receive(from: string, data: string, route: Route): Promise<void> {
    return this.#change(async () => {
      const pair = this.#members.get(from);
      const ciphertext = readSealed(data);
      const plaintext = ciphertext && (await pair?.open('key messages', pair.keys.keyMessages.receive, ciphertext, NO_METADATA));
      const message = plaintext && decodeKeyMessage(plaintext);
      if (!message || this.#closed) return;
      const first = this.engine.keyring(from)?.generation === 0;
      this.engine.receive(from, message, route, performance.now());
      if (first) this.events.status(from, 'ready');
    });
  }

  setBridge(open: boolean): void {
    this.engine.setBridge(open, performance.now());
    this.#poll();
  }

  close(): void {
    this.#closed = true;
    clearInterval(this.#timer);
    for (const id of this.#members.keys()) this.#drop(id);
    this.#pairs.clear();
    this.#poll();
  }

  member(id: string): Pair | undefined {
    return this.#members.get(id);
  }

  /** Runs a task after all joins, leaves and messages so far, and before later ones. */
  inOrder<T>(task: () => T | Promise<T>): Promise<T> {
    const done = this.#queue.then(task);
    this.#queue = done.catch(() => undefined);
    return done;
  }

  /** Resolves when the keys may have changed, and after the poll interval at the latest. */
  nextPoll(): Promise<void> {
    return this.#closed ? Promise.resolve() : new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Encrypts with our sender key. */
  encrypt(stream: Track | 'room chat', metadata: Bytes, plaintext: Bytes): Promise<Bytes> {
    return sframeKey(this.endpoint, this.engine.use(), stream === 'room chat' ? 'chat' : 'media').encrypt(this.engine.count(), metadata, plaintext);
  }

  /** Decrypts with the sender key that the key id names, if that is one of `from`. */
  async decrypt(from: string, stream: Track | 'room chat', metadata: Bytes, ciphertext: Ciphertext): Promise<Bytes | Failure> {
    const { owner, index } = splitKid(ciphertext.kid);
    const pair = this.#members.get(owner);
    const keyring = this.engine.keyring(owner);
    if (owner !== from || !pair || !keyring) return 'refused';
    const key = keyring.find(index);
    if (!key) {
      if (!keyring.expects(index)) return 'refused';
      this.engine.ask(owner);
      return 'early';
    }
    const plaintext = await pair.open(stream, sframeKey(owner, key, stream === 'room chat' ? 'chat' : 'media'), ciphertext, metadata);
    if (!plaintext) return 'refused';
    keyring.add(key, performance.now());
    return plaintext;
  }

  async encryptFrame(track: Track, frame: Bytes): Promise<Bytes> {
    const { clear, rest, metadata } = splitFrame(track, frame);
    return concat(clear, await this.encrypt(track, metadata, rest));
  }

  async decryptFrame(owner: string, track: Track, frame: Bytes): Promise<Bytes | undefined> {
    const { clear, rest, metadata } = splitFrame(track, frame);
    const ciphertext = parseCiphertext(rest);
    const plaintext = ciphertext && (await this.decrypt(owner, track, metadata, ciphertext));
    return typeof plaintext === 'object' ? concat(clear, plaintext) : undefined;
  }

  async #pair(id: string, proof: Proof): Promise<Pair | undefined> {
    const name = JSON.stringify([id, proof.key, proof.mac]);
    if (!this.#pairs.has(name) && this.#pairs.size < MAX_PAIRS) {
      const keys = await (await this.#identity).pair(id, proof);
      if (keys) this.#pairs.set(name, new Pair(keys));
    }
    return this.#pairs.get(name);
  }

  #drop(id: string): void {
    this.#members.delete(id);
    this.engine.leave(id, performance.now());
  }

  #change(task: () => void | Promise<void>): Promise<void> {
    return this.inOrder(async () => {
      await task();
      this.#poll();
    });
  }

  #poll(): void {
    for (const outgoing of this.engine.poll(performance.now())) void this.#send(outgoing);
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  async #send({ to, message, routes }: Outgoing<SenderSecret>): Promise<void> {
    // The pair and the counter are taken before any await: the endpoint id may get another identity, and the counter orders the messages.
    const sealed = await this.#members.get(to)?.keys.keyMessages.send.encrypt(this.engine.count(), NO_METADATA, await encodeKeyMessage(message));
    if (sealed && !this.#closed) for (const route of routes) this.events.send(to, toBase64url(sealed), route);
  }
}
