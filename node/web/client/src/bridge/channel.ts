/** The bridge channel: a WebSocket to the URL of the offer, opened again for as long as the session lives. */
import { readMessage, type BridgeMessage } from './messages';

export interface ChannelEvents {
  /** Opened, also again: the node has forgotten what we said before. */
  open(): void;
  message(message: BridgeMessage): void;
  /** It has never been open, after several attempts. They go on. */
  blocked(): void;
}

const RETRY_MAX = 60_000;
/** A machine that is gone does not refuse. */
const ATTEMPT_TIMEOUT = 10_000;
/** Until the node that we moved to is asked. */
const MOVE_DELAY = 100;
/** Until then the node that we left ends what is open there, if it can. */
const OLD_SOCKET_GRACE = 3_000;
/** failed attempts */
const BLOCKED_AFTER = 3;

export class Channel {
  #socket: WebSocket | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;
  /** when the socket is given up */
  #deadline: ReturnType<typeof setTimeout> | undefined;
  #delay = 1000;
  #closed = false;
  #wasOpen = false;
  #failures = 0;

  constructor(
    private url: string,
    private readonly events: ChannelEvents,
  ) {
    this.#dial();
  }

  /** Sends when the channel is open; otherwise `open` is the time to send. */
  send(message: object): void {
    if (this.#socket?.readyState === WebSocket.OPEN) this.#socket.send(JSON.stringify(message));
  }

  /**
   * The channel is at another node from now on; what is open stays until it ends, for a moment.
   * @param gone the node that we left is: nothing comes from there
   */
  move(url: string, gone = false): void {
    if (url === this.url || this.#closed) return;
    this.url = url;
    this.#delay = MOVE_DELAY;
    const socket = this.#socket;
    if (!gone && socket?.readyState === WebSocket.OPEN) this.#dropAfter(socket, OLD_SOCKET_GRACE);
    else this.#drop(socket);
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#retry);
    clearTimeout(this.#deadline);
    this.#socket?.close(1000);
  }

  #dial(): void {
    const socket = new WebSocket(this.url);
    this.#socket = socket;
    this.#dropAfter(socket, ATTEMPT_TIMEOUT);
    socket.onopen = () => {
      if (socket !== this.#socket || this.#closed) return;
      clearTimeout(this.#deadline);
      this.#delay = 1000;
      this.#wasOpen = true;
      this.events.open();
    };
    socket.onmessage = ({ data }) => {
      const message = socket !== this.#socket || this.#closed ? undefined : readMessage(data);
      if (message) this.events.message(message);
    };
    socket.onclose = () => {
      if (socket === this.#socket) this.#drop(socket);
    };
  }

  #dropAfter(socket: WebSocket, after: number): void {
    clearTimeout(this.#deadline);
    this.#deadline = setTimeout(() => this.#drop(socket), after);
  }

  /** The socket, if there is one, is of no use any more: the next is opened soon. */
  #drop(socket: WebSocket | undefined): void {
    if (this.#closed) return;
    this.#socket = undefined;
    clearTimeout(this.#deadline);
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => this.#dial(), this.#delay);
    this.#delay = Math.min(this.#delay * 2, RETRY_MAX);
    socket?.close();
    if (!this.#wasOpen && ++this.#failures === BLOCKED_AFTER) this.events.blocked();
  }
}
