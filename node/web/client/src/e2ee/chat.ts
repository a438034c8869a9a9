/** Seals and opens chat messages: those to the room with a key derived from the sender key, private ones with the pair's. */
import { toBase64url } from './base64url';
import { utf8, type Bytes } from './bytes';
import { readSealed, type Failure, type Group } from './group';

/** How long a message waits for its key, in ms. */
export const KEY_TIMEOUT = 10_000;
const MAX_ECHOES = 100;
/** Messages that wait for their key. Further ones fail at once. */
const MAX_WAITING = 200;

export class Chat {
  /** our messages that the room has yet to echo, by context and ciphertext: our own keys cannot decrypt */
  readonly #echoes = new Map<string, string>();
  /** the last message of each sender, while it is in progress */
  readonly #last = new Map<string, Promise<unknown>>();
  #waiting = 0;

  constructor(private readonly group: Group) {}

  /** @param to endpoint id, '' for everyone */
  seal(text: string, to: string, context: string): Promise<string | undefined> {
    const { group } = this;
    const { engine } = group;
    const safe = group.inOrder(() => engine.safeGeneration);
    return this.#after(group.endpoint, async () => {
      const generation = await safe;
      if (to !== '') {
        const sealed = await group.member(to)?.keys.privateChat.send.encrypt(engine.count(), utf8(context), utf8(text));
        return sealed && toBase64url(sealed);
      }
      // Unlike a frame, a message can wait until those who have left cannot read it.
      while (engine.generation < generation && !group.closed) await group.nextPoll();
      if (group.closed) return undefined;
      const data = toBase64url(await group.encrypt('room chat', utf8(context), utf8(text)));
      this.#echoes.set(`${data} ${context}`, text);
      for (const oldest of [...this.#echoes.keys()].slice(0, -MAX_ECHOES)) this.#echoes.delete(oldest);
      return data;
    });
  }

  open(from: string, data: string, isPrivate: boolean, context: string): Promise<string | undefined> {
    if (from === this.group.endpoint) return Promise.resolve(isPrivate ? undefined : this.#echo(`${data} ${context}`));
    const attempt = (): Promise<Bytes | Failure> => this.group.inOrder(() => this.#decrypt(from, data, isPrivate, context));
    // The first attempt does not wait for earlier messages, because its sender may be about to leave.
    const first = attempt();
    const deadline = performance.now() + KEY_TIMEOUT;
    if (this.#waiting >= MAX_WAITING) return first.then(decode);
    this.#waiting++;
    return this.#after(from, async () => {
      let result = await first;
      while (result === 'early' && performance.now() < deadline) {
        await this.group.nextPoll();
        result = await attempt();
      }
      return decode(result);
    }).finally(() => this.#waiting--);
  }

  #echo(name: string): string | undefined {
    const text = this.#echoes.get(name);
    this.#echoes.delete(name);
    return text;
  }

  async #decrypt(from: string, data: string, isPrivate: boolean, context: string): Promise<Bytes | Failure> {
    const ciphertext = readSealed(data);
    const pair = this.group.member(from);
    if (!ciphertext || !pair) return 'refused';
    if (!isPrivate) return this.group.decrypt(from, 'room chat', utf8(context), ciphertext);
    return (await pair.open('private chat', pair.keys.privateChat.receive, ciphertext, utf8(context))) ?? 'refused';
  }

  /** Keeps one sender's messages in their order. */
  #after<T>(sender: string, task: () => Promise<T>): Promise<T> {
    const done = (this.#last.get(sender) ?? Promise.resolve()).then(task, task).finally(() => {
      if (this.#last.get(sender) === done) this.#last.delete(sender);
    });
    this.#last.set(sender, done);
    return done;
  }
}

function decode(result: Bytes | Failure): string | undefined {
  return typeof result === 'string' ? undefined : new TextDecoder('utf-8', { ignoreBOM: true }).decode(result);
}
