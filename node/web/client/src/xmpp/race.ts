/**
 * Opens staggered connections to the nodes where a session can resume, like Happy Eyeballs (RFC 8305), and returns the
 * first that opens. The first node holds the session. Another wins only if the first refuses, or does not respond while
 * the other does. After an outage of our own connection the session therefore stays at its node.
 */
export interface RaceEvents {
  won(socket: WebSocket, url: string): void;
  /** No node can be reached. */
  lost(): void;
}

/** Delay before the next node is tried in parallel. */
const STAGGER = 250;
/** Time for the first node to answer a new attempt once another has opened. Its earlier attempt may have been lost in the outage. */
const GRACE = 500;

export class Race {
  readonly #open = new Map<string, WebSocket>();
  readonly #waiting: string[];
  readonly #home: string;
  /** a node other than the first that has opened */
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

  /** Cancels the race. */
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
    let socket: WebSocket;
    try {
      socket = new WebSocket(url, 'xmpp');
    } catch {
      return; // the browser forbids this URL, which is as if the node were silent
    }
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
