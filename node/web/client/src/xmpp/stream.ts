/**
 * The page's XMPP stream: WebSocket (RFC 7395), SASL ANONYMOUS, bind, stream management (XEP-0198).
 *
 * The whole login is pipelined, so the stream is online, or resumed, one round trip after the socket opens. A lost
 * socket is resumed for as long as the server keeps the session, and stanzas are queued meanwhile. `?previd=` in the
 * URL names the session, so that a server can find the node that holds it. When the session is gone the stream is over:
 * `lost` is called once, and the caller needs a new Stream.
 *
 * A session can be resumed at any node. The known nodes are tried in parallel, even while the socket is only suspected
 * to be dead. That socket is kept until another one is open. If the session has a standby, its report ends all that, and
 * the session resumes on the idle socket there.
 */
import { record } from '../diagnostics/log';
import { type Progress, RequestError, Requests } from './iq';
import { errorReason, NO_REASON, type Reason } from './reason';
import { StreamManagement } from './management';
import { NS } from './names';
import { Race } from './race';
import { Standby, type Opened } from './standby';
import { attribute, child, errorCondition, parse, serialize, text, x } from './xml';

export interface StreamEvents {
  /** Bound: the JID is final. */
  online(jid: string): void;
  /** The socket is gone, resumption is being tried. */
  offline(): void;
  /** The same session on a new socket. @param moved at another node */
  resumed(moved: boolean): void;
  /** The stream is over. @param reason an XMPP condition or one of ours @param why what the server adds */
  lost(reason: string, why: Reason): void;
  /** Every iq, presence and message but the answers to our requests. */
  stanza(stanza: Element): void;
}

export interface StreamConfig {
  url: string;
  domain: string;
  room: string;
  /** the URLs of other nodes, where the session can resume */
  elsewhere?: readonly string[];
  /** returns the current token, '' for a guest */
  token?: () => string;
  /** whether the node may forward a new stream to the room's node; by default only at the cluster's name */
  gather?: '0' | '1';
}

const ATTEMPT_TIMEOUT = 10_000;
/** The nodes are tried again after this time, because a machine that is down does not refuse the connection. */
const FAILOVER_TIMEOUT = 4_000;
/** Time for a suspect socket to respond before others are opened in parallel. */
const SUSPECT_DELAY = 300;
/** The session is over after this many nodes have denied it. */
const MAX_DENIALS = 3;
const RESUME_FOR = 60_000;
const RESUME_DELAYS = [100, 500, 1000, 2000, 4000];
const PING_IDLE = 10_000;
const PING_TIMEOUT = 5_000;
const PINGS_LOST = 2;
const WAITING_MAX = 200;

const BIND = 'bind';

type Phase = 'new' | 'connecting' | 'online' | 'offline' | 'over';

export class Stream {
  jid = '';
  #phase: Phase = 'new';
  #socket: WebSocket | undefined;
  readonly #management = new StreamManagement();
  readonly #requests: Requests;
  #waiting: [Element, Progress | undefined][] = [];
  #race: Race | undefined;
  #standby: Standby | undefined;
  /** A resumption was abandoned for the standby. If it had reached the same node, it may still displace the later one. */
  #overtaken = false;
  #suspicion: ReturnType<typeof setTimeout> | undefined;
  #attempts = 0;
  #offlineSince = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #attempt: ReturnType<typeof setTimeout> | undefined;
  #ping: ReturnType<typeof setTimeout> | undefined;
  #pingsLost = 0;
  /** the node that holds the session, as far as we know */
  #home: string;
  /** the node of the current socket */
  #at: string;
  /** nodes that have denied having the session */
  readonly #denied = new Set<string>();
  #denials = 0;

  constructor(
    private readonly config: StreamConfig,
    private readonly events: StreamEvents,
  ) {
    this.#home = this.#at = config.url;
    this.#requests = new Requests(config.domain, (progress) => this.#underway(progress));
  }

  connect(): void {
    if (this.#phase !== 'new') return;
    this.#phase = 'connecting';
    this.#dial();
  }

  /** Sends now, or as soon as the session is resumed. */
  send(stanza: Element, progress?: Progress): void {
    if (this.#phase === 'online') this.#sendNow(stanza, progress);
    else if (this.#accepts()) this.#waiting.push([stanza, progress]);
  }

  #accepts(): boolean {
    return this.#phase === 'online' || (this.#phase === 'offline' && this.#waiting.length < WAITING_MAX);
  }

  #underway({ acknowledged }: Progress): boolean {
    if (this.#phase !== 'online') return true;
    if (!acknowledged) this.#write(x('r', { xmlns: NS.management }));
    return !acknowledged;
  }

  /** Sends an IQ (its id is set here) and gives its result; rejects with RequestError. */
  request(iq: Element, deadline?: number): Promise<Element> {
    if (!this.#accepts()) return Promise.reject(new RequestError('closed'));
    const progress = { written: false, acknowledged: false };
    const result = this.#requests.wait(iq, progress, deadline);
    this.send(iq, progress);
    return result;
  }

  /** The network is back or has changed. Earlier packets may be lost and TCP would retransmit them late, so this retries now. */
  reconnectNow(): void {
    this.suspect();
    if (this.#phase === 'offline' && (this.#retry !== undefined || this.#race)) this.#redial(0);
  }

  /**
   * Pings the node because something else from it has gone silent. Without a prompt response, other sockets are opened
   * in parallel. This socket is dropped when one of them opens or the ping times out.
   */
  suspect(): void {
    if (this.#phase !== 'online' || this.#suspicion !== undefined || this.#race) return;
    clearTimeout(this.#ping);
    this.#pingsLost = PINGS_LOST - 1;
    void this.#pingNow();
    this.#suspicion = setTimeout(() => {
      this.#suspicion = undefined;
      this.#dial();
    }, SUSPECT_DELAY);
  }

  /** Ends the suspicion: the node is alive. */
  trust(): void {
    if (this.#phase !== 'online') return;
    clearTimeout(this.#suspicion);
    this.#suspicion = undefined;
    this.#race?.end();
    this.#race = undefined;
  }

  /**
   * Our session moves to another node: the next socket is opened there, and while that fails at both in turn.
   * @param base scheme and host of its WebSockets
   */
  move(base: string): void {
    const home = new URL(this.config.url);
    const { protocol, host } = new URL(base);
    home.protocol = protocol;
    home.host = host;
    this.#home = home.href;
  }

  /** Keeps an idle socket at the session's standby. @param nodes its URLs, none if there is no standby */
  standBy(nodes: readonly string[]): void {
    this.#standby?.close();
    this.#standby = undefined;
    const previd = this.#management.token;
    if (nodes.length === 0 || previd === '' || this.#phase === 'over') return;
    this.#standby = new Standby(nodes, { room: this.config.room, previd }, (opened) => this.#claimed(opened));
  }

  /** Media arrives by another path. If that is the standby's and it cannot say so, nothing else shows that the node is gone. */
  pathChanged(): void {
    if (!this.#standby?.ready) this.suspect();
  }

  /** Closes for good; `lost` is not called. */
  close(): void {
    if (this.#phase === 'online') this.#write(x('close', { xmlns: NS.framing }));
    this.#end();
  }

  #url(node: string): string {
    const url = new URL(node);
    url.searchParams.set('room', this.config.room);
    const token = this.config.token?.() ?? '';
    if (token !== '') url.searchParams.set('token', token);
    if (this.#management.token !== '') url.searchParams.set('previd', this.#management.token);
    else if (this.config.gather) url.searchParams.set('gather', this.config.gather);
    return url.href;
  }

  /** Returns the nodes to try: the session's last node, the page's own, the other known ones, and last those that denied the session. */
  #nodes(): readonly string[] {
    if (this.#phase === 'connecting') return [this.config.url];
    const all = [...new Set([this.#home, this.config.url, ...(this.config.elsewhere ?? [])])];
    return [...all.filter((node) => !this.#denied.has(node)), ...all.filter((node) => this.#denied.has(node))];
  }

  #dial(): void {
    const nodes = new Map(this.#nodes().map((node) => [this.#url(node), node]));
    this.#standby?.suspect();
    this.#race?.end();
    this.#race = new Race([...nodes.keys()], this.#attemptTimeout(), {
      won: (socket, url) => this.#won({ socket, node: nodes.get(url)! }),
      lost: () => {
        this.#race = undefined;
        if (this.#phase !== 'online') this.#drop();
      },
    });
  }

  /** A session that has to leave its node goes to the standby, which has its state and may have its media already. */
  #won(opened: Opened): void {
    const standby = opened.node === this.#home ? undefined : this.#standby?.take();
    if (standby) opened.socket.close();
    this.#opened(standby ?? opened);
  }

  #claimed(opened: Opened): void {
    this.#overtaken = this.#phase === 'offline' && this.#socket !== undefined;
    this.#race?.end();
    clearTimeout(this.#retry);
    this.#retry = undefined;
    this.#opened(opened);
  }

  #opened({ socket, node }: Opened): void {
    this.#race = undefined;
    if (this.#phase === 'online') this.#suspend();
    const before = this.#socket;
    this.#socket = socket;
    this.#at = node;
    before?.close();
    socket.onmessage = ({ data }) => {
      if (socket === this.#socket) this.#receive(String(data));
    };
    socket.onclose = () => {
      if (socket === this.#socket) this.#drop();
    };
    clearTimeout(this.#attempt);
    this.#attempt = setTimeout(() => this.#drop(), this.#attemptTimeout());
    this.#login();
  }

  #attemptTimeout(): number {
    return this.#phase !== 'connecting' && (this.config.elsewhere ?? []).length > 0 ? FAILOVER_TIMEOUT : ATTEMPT_TIMEOUT;
  }

  #login(): void {
    const open = x('open', { xmlns: NS.framing, to: this.config.domain, version: '1.0' });
    this.#write(open);
    this.#write(x('auth', { xmlns: NS.sasl, mechanism: 'ANONYMOUS' }));
    this.#write(open);
    if (this.#phase === 'offline') {
      this.#write(x('resume', { xmlns: NS.management, h: this.#management.handled, previd: this.#management.token }));
      return;
    }
    this.#write(x('iq', { xmlns: 'jabber:client', id: BIND, type: 'set' }, x('bind', { xmlns: NS.bind })));
    this.#write(x('enable', { xmlns: NS.management, resume: 'true' }));
  }

  #receive(data: string): void {
    const element = parse(data);
    if (!element) return;
    this.#onActivity();
    switch (element.nodeName) {
      case 'iq':
      case 'message':
      case 'presence':
        this.#stanza(element);
        return;
      case 'r':
        this.#write(x('a', { xmlns: NS.management, h: this.#management.handled }));
        return;
      case 'a':
        this.#management.acknowledged(Number(attribute(element, 'h')));
        return;
      case 'enabled':
        if (attribute(element, 'resume') === 'true') this.#management.token = attribute(element, 'id');
        this.#online();
        return;
      case 'resumed':
        this.#resumed(element);
        return;
      case 'failed':
        // Another node may still know the session.
        this.#denied.add(this.#at);
        if (this.#phase === 'offline' && this.#nodes().length > 1 && ++this.#denials < MAX_DENIALS) this.#drop();
        else this.#lose('session-expired');
        return;
      case 'failure':
        this.#lose(errorCondition(element) || 'not-authorized', errorReason(element));
        return;
      case 'stream:error':
        this.#error(errorCondition(element));
        return;
      case 'close':
        this.#drop();
        return;
    }
  }

  /** The server closes the stream next. Unless it is lost here, it then resumes. */
  #error(condition: string): void {
    if (condition === 'conflict' && !this.#overtaken) this.#lose('conflict');
    else if (condition === 'resource-constraint' && this.#phase === 'connecting') this.#lose('overloaded');
    this.#overtaken = false;
  }

  #online(): void {
    if (this.#phase !== 'connecting' || this.jid === '') return;
    clearTimeout(this.#attempt);
    this.#phase = 'online';
    this.#onActivity();
    this.events.online(this.jid);
  }

  #resumed(element: Element): void {
    if (this.#phase !== 'offline') return;
    clearTimeout(this.#attempt);
    this.#phase = 'online';
    const moved = this.#at !== this.#home;
    if (moved) this.standBy([]);
    this.#home = this.#at;
    this.#attempts = this.#denials = 0;
    this.#denied.clear();
    this.#management.acknowledged(Number(attribute(element, 'h')));
    for (const stanza of this.#management.unacknowledged) this.#socket?.send(stanza);
    for (const [stanza, progress] of this.#waiting.splice(0)) this.#sendNow(stanza, progress);
    this.#requests.resumed();
    this.#onActivity();
    this.events.resumed(moved);
  }

  /** Marks the stream offline, to be resumed. */
  #suspend(): void {
    this.trust();
    clearTimeout(this.#ping);
    this.#phase = 'offline';
    this.#offlineSince = Date.now();
    this.#attempts = 0;
    this.events.offline();
  }

  /** Discards the socket and resumes if possible. */
  #drop(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.close();
    clearTimeout(this.#attempt);
    clearTimeout(this.#ping);
    if (this.#phase === 'over') return;
    if (this.#phase === 'connecting' || this.#management.token === '') {
      this.#lose('connection-lost');
      return;
    }
    if (this.#phase === 'online') {
      this.#suspend();
    } else if (Date.now() - this.#offlineSince > RESUME_FOR) {
      this.#lose('connection-lost');
      return;
    }
    this.#standby?.suspect();
    this.#redial(RESUME_DELAYS[Math.min(this.#attempts++, RESUME_DELAYS.length - 1)]!);
  }

  #redial(delay: number): void {
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => {
      this.#retry = undefined;
      if (this.#phase === 'offline') this.#dial();
    }, delay);
  }

  #lose(reason: string, why = NO_REASON): void {
    if (this.#phase === 'over') return;
    this.#end();
    this.events.lost(reason, why);
  }

  #end(): void {
    this.#phase = 'over';
    clearTimeout(this.#retry);
    clearTimeout(this.#attempt);
    clearTimeout(this.#ping);
    clearTimeout(this.#suspicion);
    this.#race?.end();
    this.#race = undefined;
    this.standBy([]);
    this.#waiting = [];
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.close(1000);
    this.#requests.close();
  }

  #write(element: Element): void {
    this.#socket?.send(serialize(element));
  }

  #sendNow(stanza: Element, progress?: Progress): void {
    const written = serialize(stanza);
    const ask = this.#management.sent(written, progress);
    this.#socket?.send(written);
    if (ask) this.#write(x('r', { xmlns: NS.management }));
  }

  #stanza(stanza: Element): void {
    if (this.#phase === 'connecting') {
      this.#bound(stanza);
      return;
    }
    this.#management.received();
    try {
      if (!this.#requests.answered(stanza)) this.events.stanza(stanza);
    } catch (error) {
      console.error('stanza not handled', error);
      record('stanza-not-handled', error);
    }
  }

  #bound(stanza: Element): void {
    if (attribute(stanza, 'id') !== BIND) return;
    const bind = child(stanza, 'bind', NS.bind);
    this.jid = text(bind && child(bind, 'jid'));
    if (this.jid === '') this.#lose(errorCondition(stanza) || 'not-authorized');
  }

  /** Postpones the next ping because something was received. */
  #onActivity(): void {
    this.#pingsLost = 0;
    this.trust();
    clearTimeout(this.#ping);
    if (this.#phase === 'online') this.#ping = setTimeout(() => void this.#pingNow(), PING_IDLE);
  }

  async #pingNow(): Promise<void> {
    const ping = x('iq', { xmlns: 'jabber:client', to: this.config.domain, type: 'get' }, x('ping', { xmlns: NS.ping }));
    try {
      await this.request(ping, PING_TIMEOUT);
    } catch (error) {
      if (this.#phase !== 'online' || (error as RequestError).condition !== 'timeout') return;
      if (++this.#pingsLost >= PINGS_LOST) this.#drop();
      else this.#ping = setTimeout(() => void this.#pingNow(), 0);
    }
  }
}
