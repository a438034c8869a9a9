/** What the worker does for the page. Every key stays in the worker, so a key is acknowledged only when frames can use it. */
import type { Bytes } from './bytes';
import { Chat } from './chat';
import type { Route } from './engine';
import type { Track } from './frame';
import { Group, type KeyStatus } from './group';
import { checkValue, isEndpoint, type Proof } from './identity';
import { decrypting, encrypting, type Source, type Transform } from './transforms';

/** The options of an RTCRtpScriptTransform: a sender's track, or the number of a receiver. */
export type TransformOptions = { track: Track } | { receiver: number };

export type Command = Exclude<keyof Service, 'handle' | 'transform'>;

export type Call = { [Name in Command]: { call: number; name: Name; args: Parameters<Service[Name]> } }[Command];

/** @see Encryption for `stay` */
export type Report =
  | { call: number; result: unknown }
  | { stay: number; to: string; data: string; route: Route }
  | { stay: number; id: string; status: KeyStatus };

export class Service {
  #secret: Bytes | undefined;
  #group: Group | undefined;
  #chat: Chat | undefined;
  #bridgeOpen = false;
  readonly #sources = new Map<number, Source>();

  constructor(private readonly report: (report: Report) => void) {}

  /** Every call is answered, one that fails with undefined. */
  async handle({ call, name, args }: Call): Promise<void> {
    let result: unknown;
    try {
      result = await Reflect.apply(this[name], this, args);
    } catch (error) {
      console.error(`encryption: ${name}`, error);
    }
    this.report({ call, result });
  }

  start(secret: Bytes): Promise<string> {
    this.#secret = secret;
    return checkValue(secret);
  }

  enter(stay: number, room: string, endpoint: string): Promise<Proof> | undefined {
    this.leave();
    if (!this.#secret || !isEndpoint(endpoint)) return undefined;
    this.#group = new Group(this.#secret, room, endpoint, {
      send: (to, data, route) => this.report({ stay, to, data, route }),
      status: (id, status) => this.report({ stay, id, status }),
    });
    this.#group.setBridge(this.#bridgeOpen);
    this.#chat = new Chat(this.#group);
    return this.#group.proof();
  }

  leave(): void {
    this.#group?.close();
    this.#group = this.#chat = undefined;
    this.#sources.clear();
  }

  add(id: string, proof: Proof | undefined): Promise<void> | undefined {
    return this.#group?.add(id, proof);
  }

  remove(id: string): Promise<void> | undefined {
    return this.#group?.remove(id);
  }

  receive(from: string, data: string, route: Route): Promise<void> | undefined {
    return this.#group?.receive(from, data, route);
  }

  setBridge(open: boolean): void {
    this.#bridgeOpen = open;
    this.#group?.setBridge(open);
  }

  assign(receiver: number, source: Source | undefined): void {
    if (source) this.#sources.set(receiver, source);
    else this.#sources.delete(receiver);
  }

  seal(text: string, to: string, context: string): Promise<string | undefined> | undefined {
    return this.#chat?.seal(text, to, context);
  }

  open(from: string, data: string, isPrivate: boolean, context: string): Promise<string | undefined> | undefined {
    return this.#chat?.open(from, data, isPrivate, context);
  }

  transform(options: TransformOptions, requestKeyframe: () => void): Transform {
    const cipher = (): Group | undefined => this.#group;
    return 'track' in options ? encrypting(options.track, cipher) : decrypting(() => this.#sources.get(options.receiver), cipher, requestKeyframe);
  }
}
