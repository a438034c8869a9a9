/** Stands in for src/e2ee/encryption. Its "ciphertext" is hexadecimal, and opens only with the context that it was made with. */
import type { EncryptionEvents, Proof } from '../src/e2ee/encryption';

export const started: Encryption[] = [];

export const sealed = (text: string, context: string): string => Buffer.from(JSON.stringify([text, context])).toString('hex');

export class Encryption {
  readonly check = 'check';
  /** who gets our keys */
  readonly members = new Map<string, Proof | undefined>();
  readonly received: unknown[] = [];
  /** Messages open once this has resolved. */
  keyArrives: Promise<unknown> = Promise.resolve();

  constructor(readonly events: EncryptionEvents) {}

  static async start(secret: string, events: EncryptionEvents): Promise<Encryption> {
    if (secret === 'broken') throw new Error('the worker failed');
    started.push(new Encryption(events));
    return started.at(-1)!;
  }

  enter = async (room: string, endpoint: string): Promise<Proof> => ({ key: endpoint, mac: room });
  leave = () => this.members.clear();
  add = (id: string, proof: Proof | undefined) => this.members.set(id, proof);
  remove = (id: string) => this.members.delete(id);
  receive = (...args: unknown[]) => this.received.push(args);
  setBridge() {}
  seal = async (text: string, to: string, context: string) => (to === '' || this.members.get(to) ? sealed(text, context) : undefined);

  async open(_from: string, data: string, _isPrivate: boolean, context: string): Promise<string | undefined> {
    await this.keyArrives;
    const [text, sealedWith] = JSON.parse(Buffer.from(data, 'hex').toString()) as string[];
    return sealedWith === context ? text : undefined;
  }
}
