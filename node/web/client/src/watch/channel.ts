/** Text to and from the viewer's node, on the data channel of whichever WHEP session plays. */
import { signal } from '@preact/signals';
import { randomHex } from '../settings/random';
import { remember, remembered } from '../settings/storage';
import { label, record, type Json } from '../xmpp/json';

export interface Stage {
  /** '' if the meeting has none */
  readonly title: string;
  readonly speaker: string;
  readonly video: boolean;
  /** whether captions run */
  readonly captions: boolean;
}

/** A channel that is silent for this long is at a node of an older release. */
const GREETING_TIMEOUT = 5_000;

type Transport = Pick<RTCDataChannel, 'readyState' | 'send' | 'onopen' | 'onmessage'>;

export class Channel {
  /** null until a node has told it, which one of an older release never does */
  readonly stage = signal<Stage | null>(null);
  readonly #token = remembered('viewer') || randomHex(16);
  readonly #handlers: ((message: Json) => void)[] = [];
  #transport: Transport | undefined;
  #silence: ReturnType<typeof setTimeout> | undefined;

  /** A node begins with `welcome`, and then repeats all that it knows. */
  listen(handler: (message: Json) => void): void {
    this.#handlers.push(handler);
  }

  attach(transport: Transport): void {
    this.#transport = transport;
    remember('viewer', this.#token);
    // The title and an open panel stay for the moment that a move takes.
    this.stage.value &&= { ...this.stage.value, speaker: '', video: true };
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => (this.stage.value = null), GREETING_TIMEOUT);
    const greet = (): void => this.send({ type: 'hello', token: this.#token });
    transport.onmessage = ({ data }) => transport === this.#transport && this.#handle(data);
    if (transport.readyState === 'open') greet();
    else transport.onopen = greet;
  }

  /** Drops the message while there is no channel. Its sender repeats it after the next `welcome`. */
  send(message: Json): void {
    if (this.#transport?.readyState === 'open') this.#transport.send(JSON.stringify(message));
  }

  #handle(data: unknown): void {
    const message = parse(data);
    if (message['type'] === 'stage') {
      clearTimeout(this.#silence);
      const [title, speaker] = [label(message['title'], 200), label(message['speaker'])];
      this.stage.value = { title, speaker, video: message['video'] === true, captions: message['captions'] === true };
    }
    for (const handler of this.#handlers) handler(message);
  }
}

function parse(data: unknown): Json {
  try {
    return typeof data === 'string' ? record(JSON.parse(data)) : {};
  } catch {
    return {};
  }
}
