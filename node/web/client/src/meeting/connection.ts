/** The meeting's XMPP stream, and the new one that replaces it when it is lost. */
import { roomTitle } from '../settings/address';
import type { Config } from '../settings/config';
import { RequestError } from '../xmpp/iq';
import { Stream, type StreamEvents } from '../xmpp/stream';
import type { MeetingEncryption } from './encryption';
import type { Link } from '../xmpp/link';

/** Well below the 30 s for which a restored room waits for its moderator. */
const RECONNECT_MAX = 10_000;

export class Connection implements Link {
  #stream: Stream | undefined;
  #bound = false;
  #failures = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param token returns the current token, '' for a guest */
  constructor(
    private readonly config: Config,
    private readonly roomNode: string,
    private readonly token: () => string,
    private readonly events: StreamEvents,
    private readonly encryption?: Pick<MeetingEncryption, 'sign'>,
  ) {}

  get stream(): Stream | undefined {
    return this.#stream;
  }

  get bound(): boolean {
    return this.#bound;
  }

  open(): void {
    const { websocket, hosts } = this.config;
    // The node that the page came from may stay down: every second attempt goes to one of the others.
    const others = this.config.elsewhere;
    const turn = this.#failures / 2 - 1;
    const url = (turn >= 0 && Number.isInteger(turn) && others[turn % others.length]) || websocket;
    const elsewhere = [websocket, ...others].filter((node) => node !== url);
    const stream: Stream = new Stream(
      { url, domain: hosts.domain, room: roomTitle(this.roomNode), elsewhere, token: this.token, gather: '1' },
      {
        ...this.events,
        online: (jid) => {
          this.#bound = true;
          this.events.online(jid);
        },
        lost: (reason, why) => {
          if (this.#stream === stream) this.events.lost(reason, why);
        },
      },
    );
    this.#stream = stream;
    stream.connect();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#stream?.close();
    this.#stream = undefined;
    this.#bound = false;
  }

  /** Closes the stream and opens a new one, with exponential back-off. */
  reopenLater(): void {
    this.close();
    const delay = Math.min(500 * 2 ** this.#failures++, RECONNECT_MAX) * (0.5 + Math.random() / 2);
    this.#timer = setTimeout(() => this.open(), delay);
  }

  resetBackOff(): void {
    this.#failures = 0;
  }

  send(stanza: Element): void {
    const send = (outgoing: Element): void => this.#stream?.send(outgoing);
    if (this.encryption && stanza.nodeName === 'presence' && !stanza.hasAttribute('type')) this.encryption.sign(stanza, send);
    else send(stanza);
  }

  request(iq: Element): Promise<Element> {
    return this.#stream ? this.#stream.request(iq) : Promise.reject(new RequestError('closed'));
  }
}
