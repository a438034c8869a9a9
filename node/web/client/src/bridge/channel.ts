/** The bridge channel: a WebSocket to the URL in the offer, which reconnects for as long as the session lives. */
import { readMessage, type BridgeMessage } from './messages';

export interface ChannelEvents {
  /** The channel has opened or reopened. The node has forgotten everything sent before. */
  open(): void;
  /** The socket is lost, or an attempt has failed. Another one follows. */
  interrupted?(): void;
  message(message: BridgeMessage): void;
  /** The channel has never opened, after several attempts. The attempts continue. */
  blocked(): void;
}

const RETRY_MAX = 60_000;
/** A machine that is down does not refuse the connection, so an attempt needs a timeout. */
const ATTEMPT_TIMEOUT = 10_000;
/** Delay before connecting to the new node after a hand-over. */
const MOVE_DELAY = 100;
/** Time for the old node to close its socket after a hand-over. */
const OLD_SOCKET_GRACE = 3_000;
/** failed attempts */
const BLOCKED_AFTER = 3;

export class Channel {
  #socket: WebSocket | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;
  /** drops the socket when it fires */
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

  get wasOpen(): boolean {
    return this.#wasOpen;
  }

  /** Sends if the channel is open, else discards the message: the `open` event is the time to send it again. @returns whether it was open */
  send(message: object): boolean {
    if (this.#socket?.readyState !== WebSocket.OPEN) return false;
    this.#socket.send(JSON.stringify(message));
    return true;
  }

  /**
   * Moves the channel to another node. An open socket stays briefly, until the old node closes it.
   * @param gone the session has left the old node, so nothing more will arrive from it and the new one is ready
   */
  move(url: string, gone = false): void {
    if (url === this.url || this.#closed) return;
    this.url = url;
    this.#delay = MOVE_DELAY;
    const socket = this.#socket;
    if (!gone && socket?.readyState === WebSocket.OPEN) {
      this.#dropAfter(socket, OLD_SOCKET_GRACE);
      return;
    }
    this.#drop(socket);
    if (gone) this.#dial();
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#retry);
    clearTimeout(this.#deadline);
    this.#socket?.close(1000);
  }

  #dial(): void {
    clearTimeout(this.#retry);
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

  /** Discards the socket, if any, and schedules the next attempt. */
  #drop(socket: WebSocket | undefined): void {
    if (this.#closed) return;
    this.#socket = undefined;
    clearTimeout(this.#deadline);
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => this.#dial(), this.#delay);
    this.#delay = Math.min(this.#delay * 2, RETRY_MAX);
    socket?.close();
    this.events.interrupted?.();
    if (!this.#wasOpen && ++this.#failures === BLOCKED_AFTER) this.events.blocked();
  }
}
