/** Participants with the real Encryption, service and WebCrypto, in virtual time. The test plays the node, the worker's thread and the browser. */
import { createHash } from 'node:crypto';
import { onTestFinished, vi } from 'vitest';
import type { Bytes } from '../../src/e2ee/bytes';
import { Encryption, type KeyPayload, type KeyStatus, type Proof, type Route } from '../../src/e2ee/encryption';
import { makeSecret } from '../../src/e2ee/secret';
import { Service, type Call, type TransformOptions } from '../../src/e2ee/service';
import type { Transform } from '../../src/e2ee/transforms';

export const ROOM = 'room@conference.example';

export interface Sent {
  from: string;
  to: string;
  payload: KeyPayload;
  route: Route;
}

class FakeWorker {
  onmessage: ((event: { data: unknown }) => void) | undefined;
  readonly service = new Service((data) => this.onmessage?.({ data }));

  postMessage(call: Call): void {
    queueMicrotask(() => void this.service.handle(call));
  }
}

class FakeTransform {
  keyframeRequests = 0;
  readonly #apply: Transform;

  constructor({ service }: FakeWorker, options: TransformOptions) {
    this.#apply = service.transform(options, () => this.keyframeRequests++);
  }

  async pass(data: Uint8Array, mimeType?: string): Promise<Bytes | undefined> {
    const frame = { data: new Uint8Array(data).buffer, getMetadata: () => (mimeType ? { mimeType } : {}) };
    return (await this.#apply(frame)) ? new Uint8Array(frame.data) : undefined;
  }
}

export class Person {
  readonly status = new Map<string, KeyStatus>();
  encryption!: Encryption;
  proof!: Proof;

  constructor(readonly id: string) {}

  sender(track: 'audio' | 'camera' | 'screen'): FakeTransform {
    const sender = { transform: null } as RTCRtpSender;
    this.encryption.encrypt(sender, track);
    return sender.transform as FakeTransform;
  }

  /** Returns a new receiver for one of a participant's sources. */
  async slot({ id }: Person, track: string, kind = track === 'a0' ? 'audio' : 'video'): Promise<FakeTransform & { receiver: RTCRtpReceiver }> {
    const receiver = { track: { kind } } as RTCRtpReceiver;
    this.encryption.decrypt(receiver);
    this.encryption.assign(receiver, id, `${id}-${track}`);
    await Promise.resolve();
    return Object.assign(receiver.transform as FakeTransform, { receiver });
  }
}

export class Room {
  readonly secret = makeSecret();
  readonly people = new Map<string, Person>();
  readonly sent: Sent[] = [];
  /** a digest of the key and the nonce of every AES-GCM encryption */
  readonly nonces: string[] = [];
  /** What the node does with a key message. */
  relay = (sent: Sent): void => this.deliver(sent);
  readonly #pending = new Set<Promise<unknown>>();
  #count = 0;

  constructor() {
    vi.useFakeTimers({ toFake: ['setTimeout', 'setInterval', 'clearInterval', 'performance'] });
    vi.stubGlobal('Worker', FakeWorker);
    vi.stubGlobal('RTCRtpScriptTransform', FakeTransform);
    vi.stubGlobal('crypto', { getRandomValues: crypto.getRandomValues.bind(crypto), subtle: this.#watch(crypto.subtle) });
    onTestFinished(async () => {
      await this.run();
      vi.useRealTimers();
      vi.unstubAllGlobals();
    });
  }

  /** Returns a participant who has its proof and knows nobody. */
  async person({ secret = this.secret, room = ROOM, id = (0x0fffffff + this.#count++).toString(16).padStart(8, '0') } = {}): Promise<Person> {
    const person = new Person(id);
    person.encryption = await Encryption.start(secret, {
      send: (to, payload, route) => {
        const sent = { from: id, to, payload, route };
        this.sent.push(sent);
        this.relay(sent);
      },
      status: (other, status) => person.status.set(other, status),
    });
    person.encryption.setBridge(true);
    person.proof = await person.encryption.enter(room, id);
    return person;
  }

  /** Shows a participant and all who are present to each other. */
  async join(person?: Person): Promise<Person> {
    person ??= await this.person();
    for (const other of this.people.values()) {
      other.encryption.add(person.id, person.proof);
      person.encryption.add(other.id, other.proof);
    }
    this.people.set(person.id, person);
    await this.run();
    return person;
  }

  /** Tells only the others, so the participant keeps its keys. */
  async remove({ id }: Person): Promise<void> {
    this.people.delete(id);
    for (const other of this.people.values()) other.encryption.remove(id);
    await this.run();
  }

  deliver({ from, to, payload, route }: Sent): void {
    this.people.get(to)?.encryption.receive(from, payload, route);
  }

  /** Lets so many ms pass. Cryptography takes no virtual time. */
  async run(duration = 0): Promise<void> {
    for (let left = duration; ; left -= 50) {
      do {
        await Promise.allSettled(this.#pending);
        await new Promise((resolve) => setImmediate(resolve));
      } while (this.#pending.size > 0);
      if (left <= 0) return;
      vi.advanceTimersByTime(Math.min(left, 50));
    }
  }

  #watch(subtle: SubtleCrypto): SubtleCrypto {
    const raw = new WeakMap<object, Bytes>();
    const call = async (name: keyof SubtleCrypto, args: unknown[]): Promise<unknown> => {
      if (name === 'encrypt') {
        const [{ iv }, key] = args as [{ iv: Bytes }, CryptoKey];
        this.nonces.push(createHash('sha256').update(raw.get(key)!).update(iv).digest('base64'));
      }
      const operation = Reflect.apply(subtle[name], subtle, args) as Promise<object>;
      this.#pending.add(operation);
      try {
        const result = await operation;
        if (name === 'importKey') raw.set(result, args[1] as Bytes);
        return result;
      } finally {
        this.#pending.delete(operation);
      }
    };
    return new Proxy(subtle, { get: (_, name: keyof SubtleCrypto) => (...args: unknown[]) => call(name, args) });
  }
}
