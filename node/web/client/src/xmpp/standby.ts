/**
 * The idle socket at the session's standby, the node that takes the session over if its holder fails. The standby says
 * so on this socket, and the stream then resumes on it. No timer is on that path, because background tabs delay timers.
 */
import { NS } from './names';
import { parse, serialize, x } from './xml';

const RETRY_MIN = 500;
const RETRY_MAX = 30_000;
/** A machine that is down does not refuse the connection. */
const ATTEMPT_TIMEOUT = 5_000;

/** An open socket, and the URL of its node. */
export interface Opened {
  socket: WebSocket;
  node: string;
}

export class Standby {
  #opened: Opened | undefined;
  #ready = false;
  /** whether the standby has yet to answer `suspect` */
  #asked = false;
  #failures = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /**
   * @param nodes the URLs by which the standby may be reached, not empty; they are tried in turn
   * @param query names the session
   */
  constructor(
    private readonly nodes: readonly string[],
    private readonly query: Record<string, string>,
    private readonly claimed: (opened: Opened) => void,
  ) {
    this.#dial();
  }

  /** Whether the standby would report a failure now. */
  get ready(): boolean {
    return this.#ready;
  }

  /** Says that the holder does not respond. The standby then claims the session sooner, if it does not hear the holder either. */
  suspect(): void {
    if (!this.#ready || this.#asked) return;
    this.#asked = true;
    this.#opened?.socket.send(serialize(x('lost', { xmlns: NS.standby })));
  }

  /** Hands the socket over, unless the standby has left `suspect` unanswered. */
  take(): Opened | undefined {
    return this.#ready && !this.#asked ? this.#release() : undefined;
  }

  close(): void {
    this.#release()?.socket.close(1000);
  }

  #release(): Opened | undefined {
    const opened = this.#opened;
    clearTimeout(this.#timer);
    this.#opened = undefined;
    this.#ready = this.#asked = false;
    if (opened) opened.socket.onmessage = opened.socket.onclose = null;
    return opened;
  }

  #dial(): void {
    const node = this.nodes[this.#failures % this.nodes.length]!;
    let socket: WebSocket;
    try {
      socket = new WebSocket(`${node.replace(/\?.*/, '')}?${new URLSearchParams({ ...this.query, standby: '1' })}`, 'xmpp');
    } catch {
      this.#retry(); // the browser forbids this URL
      return;
    }
    this.#opened = { socket, node };
    this.#timer = setTimeout(() => this.#retry(), ATTEMPT_TIMEOUT);
    socket.onclose = () => this.#retry();
    socket.onmessage = ({ data }) => {
      const element = parse(String(data));
      if (element?.namespaceURI !== NS.standby) return;
      if (element.nodeName === 'claimed') this.claimed(this.#release()!);
      if (element.nodeName !== 'ready') return;
      clearTimeout(this.#timer);
      this.#failures %= this.nodes.length;
      this.#ready = true;
      this.#asked = false;
    };
  }

  /** Tries the same URL again if it has worked, and else the next. The delay doubles with every round. */
  #retry(): void {
    if (!this.#ready) this.#failures++;
    this.close();
    const delay = Math.min(RETRY_MIN * 2 ** Math.floor(this.#failures / this.nodes.length), RETRY_MAX);
    this.#timer = setTimeout(() => this.#dial(), delay * (0.5 + Math.random() / 2));
  }
}
