/**
 * Opens sockets to the nodes where a session may go on, one after the other without waiting for each (as RFC 8305 does with addresses), and gives
 * the first that opens. The first node is where the session is: another one counts only when that refuses, or does not answer while the
 * other does. So an outage of our own line ends where it began.
 */
export interface RaceEvents {
  won(socket: WebSocket, url: string): void;
  /** No node can be reached. */
  lost(): void;
}

/** until the next node is tried beside those that do not answer */
const STAGGER = 250;
/** for the first node to answer anew when another one has: what was sent before may have been lost with the line */
const GRACE = 500;

export class Race {
  readonly #open = new Map<string, WebSocket>();
  readonly #waiting: string[];
  readonly #home: string;
  /** another node than the first that has answered */
  #ready: { socket: WebSocket; url: string } | undefined;
  #next: ReturnType<typeof setTimeout> | undefined;
  #grace: ReturnType<typeof setTimeout> | undefined;
  readonly #deadline: ReturnType<typeof setTimeout>;
  #over = false;

  /** @param urls not empty, the node that has the session first */
  constructor(
    urls: readonly string[],
    timeout: number,
    private readonly events: RaceEvents,
  ) {
    this.#home = urls[0]!;
    this.#waiting = [...urls];
    this.#deadline = setTimeout(() => this.#lose(), timeout);
    this.#advance();
  }

  /** Nobody wins. */
  end(): void {
    this.#finish();
  }

  #advance(): void {
    clearTimeout(this.#next);
    const url = this.#waiting.shift();
    if (url === undefined) return;
    this.#dial(url);
    this.#next = setTimeout(() => this.#advance(), STAGGER);
  }

  #dial(url: string): void {
    const socket = new WebSocket(url, 'xmpp');
    this.#open.set(url, socket);
    socket.onopen = () => {
      if (this.#open.get(url) === socket) this.#opened(socket, url);
    };
    socket.onclose = () => {
      if (this.#open.get(url) === socket) this.#refused(url);
    };
  }

  #opened(socket: WebSocket, url: string): void {
    const home = this.#open.get(this.#home);
    if (url === this.#home || !home) {
      this.#win(socket, url);
      return;
    }
    if (this.#ready) return;
    this.#ready = { socket, url };
    clearTimeout(this.#next);
    this.#grace = setTimeout(() => this.#win(socket, url), GRACE);
    this.#open.delete(this.#home);
    home.close(); // a browser opens one socket to an address at a time
    this.#dial(this.#home);
  }

  #refused(url: string): void {
    this.#open.delete(url);
    if (this.#ready?.url === url) {
      this.#ready = undefined;
      clearTimeout(this.#grace);
    }
    if (this.#ready && url === this.#home) this.#win(this.#ready.socket, this.#ready.url);
    else if (this.#waiting.length > 0) this.#advance();
    else if (this.#open.size === 0) this.#lose();
  }

  #win(socket: WebSocket, url: string): void {
    this.#open.delete(url);
    this.#finish();
    this.events.won(socket, url);
  }

  #lose(): void {
    if (this.#over) return;
    this.#finish();
    this.events.lost();
  }

  #finish(): void {
    this.#over = true;
    this.#waiting.length = 0;
    for (const timer of [this.#next, this.#grace, this.#deadline]) clearTimeout(timer);
    const sockets = [...this.#open.values()];
    this.#open.clear();
    for (const socket of sockets) socket.close();
  }
}
