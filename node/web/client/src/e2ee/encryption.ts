/**
 * End-to-end encryption as the meeting uses it; deploy/docs/develop/encryption-protocol.md has the protocol. Import this file on demand.
 * The work is done in a worker, in the order of the calls, so no call needs to wait for an earlier one.
 */
import type { Route } from './engine';
import { trackOf, type Track } from './frame';
import type { KeyStatus } from './group';
import type { Proof } from './identity';
import { canEncrypt, parseSecret } from './secret';
import type { Command, Report, Service, TransformOptions } from './service';

export type { KeyStatus, Proof, Route };

/** The `msgPayload` of an EndpointMessage, or the JSON of a private `json-message`. */
export interface KeyPayload {
  type: 'atoll-e2ee';
  data: string;
}

export interface EncryptionEvents {
  /** Send a key message by exactly this route, or drop it. Repeats, the choice of the route and its rate limit are taken care of. */
  send(to: string, payload: KeyPayload, route: Route): void;
  /** A participant is `waiting` from `add` until this says otherwise. Request its sources only while it is `ready`. */
  status(id: string, status: KeyStatus): void;
}

const TRACKS = { audio: 'a0', camera: 'v0', screen: 'v1' } satisfies Record<string, Track>;

export class Encryption {
  /** It is never terminated, because no specification says what becomes of the frames of its transforms then. */
  readonly #worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
  readonly #calls = new Map<number, (result: unknown) => void>();
  readonly #receivers = new WeakMap<RTCRtpReceiver, number>();
  readonly #present = new Set<string>();
  #serial = 0;
  #check = '';
  /** Its number keeps the worker's late reports about an earlier stay out. */
  #stay: { number: number; room: string; endpoint: string; proof: Promise<Proof> } | undefined;

  private constructor(private readonly events: EncryptionEvents) {
    this.#worker.onmessage = ({ data }: MessageEvent<Report>) => this.#report(data);
  }

  /** Rejects if the secret is damaged, the browser is unfit or the worker does not load. @param secret the value of `#key=` */
  static async start(secret: string, events: EncryptionEvents): Promise<Encryption> {
    const bytes = parseSecret(secret);
    if (!bytes) throw new Error('start encryption: damaged key');
    if (!canEncrypt()) throw new Error('start encryption: not supported by this browser');
    const encryption = new Encryption(events);
    const failed = new Promise<undefined>((resolve) => (encryption.#worker.onerror = () => resolve(undefined)));
    const check = await Promise.race([encryption.#call('start', bytes), failed]);
    if (check === undefined) throw new Error('start encryption: the worker failed');
    encryption.#check = check;
    return encryption;
  }

  /** the attribute `check` of `<e2ee/>` in presence */
  get check(): string {
    return this.#check;
  }

  /**
   * Begins a stay in a room, with new keys and nobody else in it. Until `leave`, the same arguments continue that stay.
   * @param room JID of the main or breakout room
   * @returns the proof for every presence of this stay
   */
  enter(room: string, endpoint: string): Promise<Proof> {
    if (this.#stay?.room === room && this.#stay.endpoint === endpoint) return this.#stay.proof;
    this.#present.clear();
    const number = ++this.#serial;
    const proof = this.#call('enter', number, room, endpoint).then((made) => made ?? Promise.reject(new Error('enter encrypted room: no keys were made')));
    this.#stay = { number, room, endpoint, proof };
    return proof;
  }

  /** Forgets all keys, participants and assignments. Until the next `enter`, all frames are dropped. */
  leave(): void {
    this.#stay = undefined;
    this.#present.clear();
    void this.#call('leave');
  }

  /**
   * Takes each presence of another participant. With a valid proof it gets our keys, so the list of people must show it.
   * @param proof undefined if the presence has none
   */
  add(id: string, proof: Proof | undefined): void {
    this.#present.add(id);
    void this.#call('add', id, proof && { key: proof.key, mac: proof.mac });
  }

  /** A participant has left the list of people. Our key changes. */
  remove(id: string): void {
    if (this.#present.delete(id)) void this.#call('remove', id);
  }

  /** Takes a payload from another participant. Anything but a key message is ignored. */
  receive(from: string, payload: unknown, route: Route): void {
    const { type, data } = (payload ?? {}) as Record<string, unknown>;
    if (type === 'atoll-e2ee' && typeof data === 'string' && this.#present.has(from)) void this.#call('receive', from, data, route);
  }

  /** Call this whenever the bridge channel opens, reopens or closes. While it is closed, keys go by XMPP, which is slow. */
  setBridge(open: boolean): void {
    void this.#call('setBridge', open);
  }

  /** Call this before the sender gets a track. If it throws, the sender must not get one. */
  encrypt(sender: RTCRtpSender, track: keyof typeof TRACKS): void {
    sender.transform ??= this.#transform({ track: TRACKS[track] });
  }

  /** Call this in the `track` event. The receiver plays nothing until `assign`. If it throws, the track must not be played. */
  decrypt(receiver: RTCRtpReceiver): void {
    this.#attach(receiver);
  }

  /** Says whose source a receiver carries. It plays no other frames. @param source its name, '' for a free slot */
  assign(receiver: RTCRtpReceiver, owner: string, source: string): void {
    const track = trackOf(receiver.track.kind, owner, source);
    void this.#call('assign', this.#attach(receiver), track && { owner, track });
  }

  /**
   * Encrypts a chat message. After a leave it waits for the new key, at most 1.5 s. Results come in the order of the calls.
   * @param to endpoint id of a private message's recipient, '' for everyone
   * @param context what the node must not change, such as the ids of the message and of the one that it edits
   * @returns the text of `<encrypted/>`; undefined if the recipient is not `waiting` or `ready`, or the stay has ended
   */
  async seal(text: string, to: string, context: string): Promise<string | undefined> {
    const stay = this.#stay;
    const data = await this.#call('seal', text, to, context);
    return stay === this.#stay ? data : undefined;
  }

  /**
   * Decrypts a chat message, also the room's echo of our own. It waits up to 10 s for the key. One sender's results keep their order.
   * @returns undefined for a message that is forged, replayed or from before we joined, or if the stay has ended
   */
  async open(from: string, data: string, isPrivate: boolean, context: string): Promise<string | undefined> {
    const stay = this.#stay;
    const text = await this.#call('open', from, data, isPrivate, context);
    return stay === this.#stay ? text : undefined;
  }

  #attach(receiver: RTCRtpReceiver): number {
    let number = this.#receivers.get(receiver);
    if (number === undefined) {
      number = ++this.#serial;
      receiver.transform = this.#transform({ receiver: number });
      this.#receivers.set(receiver, number);
    }
    return number;
  }

  #transform(options: TransformOptions): RTCRtpScriptTransform {
    return new RTCRtpScriptTransform(this.#worker, options);
  }

  /** Resolves with undefined if the call fails. */
  #call<Name extends Command>(name: Name, ...args: Parameters<Service[Name]>): Promise<Awaited<ReturnType<Service[Name]>> | undefined> {
    const call = ++this.#serial;
    this.#worker.postMessage({ call, name, args });
    return new Promise((resolve) => this.#calls.set(call, resolve as (result: unknown) => void));
  }

  #report(report: Report): void {
    if ('call' in report) {
      this.#calls.get(report.call)?.(report.result);
      this.#calls.delete(report.call);
    } else if (report.stay === this.#stay?.number) {
      if ('to' in report) this.events.send(report.to, { type: 'atoll-e2ee', data: report.data }, report.route);
      else if (this.#present.has(report.id)) this.events.status(report.id, report.status);
    }
  }
}
