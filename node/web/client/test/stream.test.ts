import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { RequestError } from '../src/xmpp/iq';
import { Stream } from '../src/xmpp/stream';
import { attribute, x } from '../src/xmpp/xml';
import { parseXml } from './xml';

/** The browser's end of a socket, with the server's end in the test's hands. */
class Socket {
  static readonly CONNECTING = 0;
  static readonly OPEN = 1;
  static readonly CLOSING = 2;
  static readonly CLOSED = 3;
  static all: Socket[] = [];
  readyState = Socket.OPEN;
  sent: string[] = [];
  onopen: (() => void) | null = null;
  onmessage: ((event: { data: string }) => void) | null = null;
  onclose: ((event: { code: number }) => void) | null = null;
  onerror: ((event: unknown) => void) | null = null;

  constructor(readonly url: string) {
    Socket.all.push(this);
  }

  send(data: string): void {
    this.sent.push(data);
  }

  close(): void {
    this.readyState = Socket.CLOSED;
  }

  say(...data: string[]): void {
    for (const message of data) this.onmessage?.({ data: message });
  }

  cut(): void {
    this.readyState = Socket.CLOSED;
    this.onclose?.({ code: 1006 });
  }

  /** All sent since the last call. */
  take(): string {
    return this.sent.splice(0).join('');
  }
}

const OPEN = '<open xmlns="urn:ietf:params:xml:ns:xmpp-framing" from="example" id="1" version="1.0"/>';
const features = (inner: string) =>
  `<stream:features xmlns:stream="http://etherx.jabber.org/streams">${inner}</stream:features>`;
const MECHANISMS = features(
  '<mechanisms xmlns="urn:ietf:params:xml:ns:xmpp-sasl"><mechanism>ANONYMOUS</mechanism></mechanisms>',
);
const BIND = features('<bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"/><sm xmlns="urn:xmpp:sm:3"/>');
const SUCCESS = '<success xmlns="urn:ietf:params:xml:ns:xmpp-sasl"/>';
const JID = '05cf9031-583b@example/r';
const BOUND = `<iq xmlns="jabber:client" id="bind" type="result"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"><jid>${JID}</jid></bind></iq>`;
const ENABLED = '<enabled xmlns="urn:xmpp:sm:3" id="node-token" resume="true" max="60"/>';
const message = (body: string) => `<message xmlns="jabber:client" from="r@c/x" type="groupchat"><body>${body}</body></message>`;
const REQUEST = '<r xmlns="urn:xmpp:sm:3"/>';

let events: string[];
let stream: Stream;

function authenticate(socket: Socket): void {
  socket.onopen?.();
  socket.say(OPEN, MECHANISMS, SUCCESS, OPEN, BIND);
}

function online(): Socket {
  stream.connect();
  const socket = Socket.all.at(-1)!;
  authenticate(socket);
  socket.say(BOUND, ENABLED);
  return socket;
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('WebSocket', Socket);
  Socket.all = [];
  events = [];
  stream = new Stream(
    { url: 'wss://example/xmpp-websocket', domain: 'example', room: 'my%20room' },
    {
      online: (jid) => events.push(`online ${jid}`),
      offline: () => events.push('offline'),
      resumed: () => events.push('resumed'),
      lost: (reason) => events.push(`lost ${reason}`),
      stanza: (stanza) => events.push(`${stanza.nodeName} ${stanza.textContent}`),
    },
  );
});

afterEach(() => {
  stream.close();
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test('binds anonymously and enables stream management', () => {
  const socket = online();
  expect(socket.url).toBe('wss://example/xmpp-websocket?room=my%2520room');
  expect(events).toEqual([`online ${JID}`]);
  const sent = socket.take();
  expect(sent).toContain(`mechanism='ANONYMOUS'`.replaceAll("'", '"'));
  expect(sent).toMatch(/<enable [^>]*resume="true"/);
});

test('the token is sent on connect and on resume; the reason for its rejection is reported', () => {
  let token = 'x.y.z';
  stream = new Stream(
    { url: 'wss://example/xmpp-websocket', domain: 'example', room: 'r', token: () => token },
    { online: () => undefined, offline: () => undefined, resumed: () => undefined, lost: (reason, why) => events.push(`${reason}: ${why.text}`), stanza: () => undefined },
  );
  const socket = online();
  expect(socket.url).toBe('wss://example/xmpp-websocket?room=r&token=x.y.z');
  socket.cut();
  vi.advanceTimersByTime(200);
  expect(Socket.all.at(-1)!.url).toBe('wss://example/xmpp-websocket?room=r&token=x.y.z&previd=node-token');
  token = '';
  Socket.all.at(-1)!.cut();
  vi.advanceTimersByTime(1000);
  const last = Socket.all.at(-1)!;
  expect(last.url).toBe('wss://example/xmpp-websocket?room=r&previd=node-token');
  last.onopen?.();
  last.say(OPEN, MECHANISMS, '<failure xmlns="urn:ietf:params:xml:ns:xmpp-sasl"><not-allowed/><text>the token has expired</text></failure>');
  expect(events).toEqual(['not-allowed: the token has expired']);
});

test('all of the login is sent before anything is answered, and nothing else', () => {
  stream.connect();
  const [socket] = Socket.all;
  socket!.onopen?.();
  const names = () => socket!.sent.map((sent) => parseXml(sent).nodeName);
  expect(names()).toEqual(['open', 'auth', 'open', 'iq', 'enable']);
  stream.send(x('message', { xmlns: 'jabber:client' }));
  expect(names()).toHaveLength(5);
});

test('asks for an acknowledgement after every fifth stanza that has none', () => {
  const socket = online();
  socket.take();
  for (let i = 0; i < 5; i++) stream.send(x('message', { xmlns: 'jabber:client' }));
  expect(parseXml(socket.sent.at(-1)!).nodeName).toBe('r');
  socket.say('<a xmlns="urn:xmpp:sm:3" h="5"/>');
  socket.take();
  for (let i = 0; i < 4; i++) stream.send(x('message', { xmlns: 'jabber:client' }));
  expect(socket.take()).not.toContain('<r ');
});

test('counts received stanzas and acknowledges on request', () => {
  const socket = online();
  socket.say(message('one'), message('two'));
  socket.take();
  socket.say(REQUEST);
  expect(attribute(parseXml(socket.take()), 'h')).toBe('2');
});

test('resumes a cut session by its token: exact count, unacknowledged stanzas resent, then queued ones', () => {
  const socket = online();
  socket.say(message('one'), message('two'), message('three'));
  stream.send(x('message', { xmlns: 'jabber:client', to: 'r@c' }, x('body', {}, 'acknowledged')));
  stream.send(x('message', { xmlns: 'jabber:client', to: 'r@c' }, x('body', {}, 'unknown')));
  socket.cut();
  stream.send(x('message', { xmlns: 'jabber:client', to: 'r@c' }, x('body', {}, 'waited')));
  vi.advanceTimersByTime(200);

  const again = Socket.all.at(-1)!;
  expect(again).not.toBe(socket);
  expect(again.url).toBe('wss://example/xmpp-websocket?room=my%2520room&previd=node-token');
  authenticate(again);
  const resume = parseXml(again.sent.at(-1)!);
  expect([resume.nodeName, attribute(resume, 'h'), attribute(resume, 'previd')]).toEqual(['resume', '3', 'node-token']);
  again.take();
  again.say('<resumed xmlns="urn:xmpp:sm:3" h="1" previd="node-token"/>', message('four'));
  const sent = again.take();
  expect(sent).not.toContain('acknowledged');
  expect(sent.indexOf('unknown')).toBeGreaterThanOrEqual(0);
  expect(sent.indexOf('waited')).toBeGreaterThan(sent.indexOf('unknown'));
  expect(events).toEqual([
    `online ${JID}`,
    'message one',
    'message two',
    'message three',
    'offline',
    'resumed',
    'message four',
  ]);
  again.say(REQUEST);
  expect(attribute(parseXml(again.take()), 'h')).toBe('4');
});

test('a session that the server no longer has is lost, not bound again', () => {
  online().cut();
  vi.advanceTimersByTime(200);
  const again = Socket.all.at(-1)!;
  authenticate(again);
  again.take();
  again.say('<failed xmlns="urn:xmpp:sm:3"><item-not-found xmlns="urn:ietf:params:xml:ns:xmpp-stanzas"/></failed>');
  expect(events).toEqual([`online ${JID}`, 'offline', 'lost session-expired']);
  expect(again.take()).not.toContain('bind');
});

test('gives up a server that stays away after a minute', () => {
  online().cut();
  for (let i = 0; i < 30; i++) {
    vi.advanceTimersByTime(4000);
    Socket.all.at(-1)!.cut();
  }
  expect(events.at(-1)).toBe('lost connection-lost');
  const attempts = Socket.all.length;
  vi.advanceTimersByTime(60_000);
  expect(Socket.all).toHaveLength(attempts);
});

test('a first connection that fails is lost', () => {
  stream.connect();
  Socket.all.at(-1)!.cut();
  vi.advanceTimersByTime(100);
  expect(events).toHaveLength(1);
  expect(events[0]).toMatch(/^lost /);
});

test('pings when nothing comes in, and drops a socket that stays silent', () => {
  const socket = online();
  socket.take();
  vi.advanceTimersByTime(9_000);
  expect(socket.take()).toBe('');
  vi.advanceTimersByTime(1_500);
  const ping = parseXml(socket.take());
  expect([attribute(ping, 'to'), attribute(ping, 'type')]).toEqual(['example', 'get']);
  socket.say(`<iq xmlns="jabber:client" from="example" id="${attribute(ping, 'id')}" type="result"/>`);
  expect(events).toEqual([`online ${JID}`]);
  return vi.advanceTimersByTimeAsync(25_000).then(() => {
    expect(events).toContain('offline');
  });
});

test('requests take the answer of whom they asked, from nobody else', async () => {
  const socket = online();
  const ask = () => stream.request(x('iq', { xmlns: 'jabber:client', to: 'focus.example', type: 'get' }));
  const given = ask();
  const refused = ask().catch((error: RequestError) => error.condition);
  const silent = ask().catch((error: RequestError) => error.condition);
  const [first, second] = socket.sent.slice(-3).map((sent) => attribute(parseXml(sent), 'id'));
  socket.say(
    `<iq xmlns="jabber:client" from="evil@example/x" id="${first}" type="result"><evil/></iq>`,
    `<iq xmlns="jabber:client" from="focus.example" id="${first}" type="result"><good/></iq>`,
    `<iq xmlns="jabber:client" from="focus.example" id="${second}" type="error"><error type="auth"><not-authorized xmlns="urn:ietf:params:xml:ns:xmpp-stanzas"/></error></iq>`,
  );
  expect((await given).firstChild!.nodeName).toBe('good');
  expect(await refused).toBe('not-authorized');
  socket.say('<a xmlns="urn:xmpp:sm:3" h="3"/>');
  vi.advanceTimersByTime(10_000);
  expect(await silent).toBe('timeout');
});

/** Starts a poll, and returns what has become of the request. */
function startPoll(): { outcome: string } {
  const request = { outcome: 'pending' };
  stream.request(x('iq', { xmlns: 'jabber:client', to: 'polls.example', type: 'set' }, x('poll', {}))).then(
    () => (request.outcome = 'done'),
    ({ uncertain }: RequestError) => (request.outcome = uncertain ? 'uncertain' : 'failed'),
  );
  return request;
}

test.each(['queued', 'written to a dying socket'])('a request that was %s is not reported as failed and then sent', async (how) => {
  const socket = online();
  if (how === 'queued') socket.cut();
  const request = startPoll();
  await vi.advanceTimersByTimeAsync(39_000);
  stream.reconnectNow();
  await vi.advanceTimersByTimeAsync(0);
  const next = Socket.all.at(-1)!;
  authenticate(next);
  next.say('<resumed xmlns="urn:xmpp:sm:3" h="0" previd="node-token"/>', '<a xmlns="urn:xmpp:sm:3" h="1"/>');
  await vi.advanceTimersByTimeAsync(2_000);
  expect([request.outcome, next.take().match(/<poll/g)?.length]).toEqual(['pending', 1]);
  next.say('<iq xmlns="jabber:client" from="polls.example" id="p1" type="result"/>');
  await vi.advanceTimersByTimeAsync(0);
  expect(request.outcome).toBe('done');
});

test('when the stream is lost, a request that was written is uncertain, and one that was queued has failed', async () => {
  const socket = online();
  const written = startPoll();
  socket.cut();
  const queued = startPoll();
  await vi.advanceTimersByTimeAsync(80_000);
  expect([written.outcome, queued.outcome]).toEqual(['uncertain', 'failed']);
});

test('a request that the node has but does not answer is uncertain', async () => {
  const socket = online();
  const request = startPoll();
  await vi.advanceTimersByTimeAsync(10_000);
  expect([request.outcome, socket.take()]).toEqual(['pending', expect.stringContaining(REQUEST)]);
  socket.say('<a xmlns="urn:xmpp:sm:3" h="1"/>');
  await vi.advanceTimersByTimeAsync(10_000);
  expect(request.outcome).toBe('uncertain');
});

test('a request for which the queue has no room fails at once', async () => {
  online().cut();
  const requests = Array.from({ length: 201 }, startPoll);
  await vi.advanceTimersByTimeAsync(0);
  expect(requests.slice(-2).map(({ outcome }) => outcome)).toEqual(['pending', 'failed']);
});

test('a handler that throws does not end the stream', () => {
  const error = vi.spyOn(console, 'error').mockImplementation(() => undefined);
  const socket = online();
  events.push = () => {
    throw new Error('broken');
  };
  socket.say(message('one'));
  events.push = Array.prototype.push;
  socket.say(message('two'));
  expect(events.at(-1)).toBe('message two');
  error.mockRestore();
});

const clustered = () => {
  stream = new Stream(
    { url: 'ws://one/xmpp-websocket', domain: 'example', room: 'r', elsewhere: ['ws://two/xmpp-websocket', 'ws://three/xmpp-websocket'] },
    {
      online: () => undefined,
      offline: () => events.push('offline'),
      resumed: (moved) => events.push(moved ? 'moved' : 'resumed'),
      lost: (reason) => events.push(`lost ${reason}`),
      stanza: () => undefined,
    },
  );
  const socket = online();
  Socket.all = [];
  return socket;
};
const hosts = () => Socket.all.map(({ url }) => new URL(url).host);
const at = (host: string) => Socket.all.findLast(({ url }) => new URL(url).host === host)!;
const RESUMED = '<resumed xmlns="urn:xmpp:sm:3" h="0" previd="node-token"/>';
const DENIED = '<failed xmlns="urn:xmpp:sm:3"><item-not-found xmlns="urn:ietf:params:xml:ns:xmpp-stanzas"/></failed>';

test('looks for its session at other nodes at once when its own refuses, asks those last that denied it, and stays where it found it', () => {
  clustered().cut();
  vi.advanceTimersByTime(100);
  expect(hosts()).toEqual(['one']);
  at('one').cut();
  expect(hosts()).toEqual(['one', 'two']);
  authenticate(at('two'));
  at('two').say(DENIED);
  expect(events).toEqual(['offline']);
  Socket.all = [];
  vi.advanceTimersByTime(500);
  at('one').cut();
  expect(hosts()).toEqual(['one', 'three']);
  authenticate(at('three'));
  at('three').say(RESUMED);
  expect(events).toEqual(['offline', 'moved']);
  at('three').cut();
  Socket.all = [];
  vi.advanceTimersByTime(100);
  expect(hosts()).toEqual(['three']);
});

test('looks for a session that moves at its new node first, and at the old address too', () => {
  const socket = online();
  stream.move('wss://other.example:8443');
  socket.cut();
  Socket.all = [];
  vi.advanceTimersByTime(100);
  Socket.all.at(-1)!.cut();
  expect(Socket.all.map(({ url }) => url.replace(/\?.*/, ''))).toEqual(['wss://other.example:8443/xmpp-websocket', 'wss://example/xmpp-websocket']);
});

test('a node that answers neither by media nor by its socket is left within two seconds, and not before another one is there', () => {
  const socket = clustered();
  stream.suspect();
  vi.advanceTimersByTime(299);
  expect(hosts()).toEqual([]);
  vi.advanceTimersByTime(301);
  expect(hosts()).toEqual(['one', 'two']);
  at('two').onopen?.();
  vi.advanceTimersByTime(499);
  expect(events).toEqual([]);
  expect(socket.readyState).toBe(Socket.OPEN);
  vi.advanceTimersByTime(1);
  expect(events).toEqual(['offline']);
  at('two').say(OPEN, MECHANISMS, SUCCESS, OPEN, BIND, RESUMED);
  expect(events).toEqual(['offline', 'moved']);
});

test('a suspect socket is kept if it receives data, or media flows again, before another one wins', () => {
  const socket = clustered();
  for (const sign of [() => socket.say(message('late')), () => stream.trust()]) {
    stream.suspect();
    vi.advanceTimersByTime(700);
    const two = at('two');
    two.onopen?.();
    vi.advanceTimersByTime(400);
    sign();
    expect(two.readyState).toBe(Socket.CLOSED);
    vi.advanceTimersByTime(3_000);
    expect(events).toEqual([]);
  }
});

test('after an outage of our own connection the session stays at its node, whichever node answers first', () => {
  clustered();
  stream.suspect();
  vi.advanceTimersByTime(3_000);
  at('three').onopen?.();
  at('one').onopen?.();
  authenticate(at('one'));
  at('one').say(RESUMED);
  expect(events).toEqual(['offline', 'resumed']);
  expect(at('three').readyState).toBe(Socket.CLOSED);
});

test('when media fell silent one unanswered ping is enough, and any answer saves the socket', async () => {
  const socket = online();
  socket.take();
  stream.suspect();
  const [, id] = /<iq [^>]*id="([^"]+)"/.exec(socket.take())!;
  socket.say(`<iq xmlns="jabber:client" from="example" id="${id}" type="result"/>`);
  await vi.advanceTimersByTimeAsync(9_000);
  expect(events).toEqual([`online ${JID}`]);
  stream.suspect();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(events).toEqual([`online ${JID}`, 'offline']);
});

const [READY, CLAIMED] = ['<ready xmlns="urn:atoll:standby"/>', '<claimed xmlns="urn:atoll:standby"/>'];
const CONFLICT = '<stream:error xmlns:stream="http://etherx.jabber.org/streams"><conflict xmlns="urn:ietf:params:xml:ns:xmpp-streams"/></stream:error>';
const CLOSE = '<close xmlns="urn:ietf:params:xml:ns:xmpp-framing"/>';
const sentNames = (socket: Socket) => socket.sent.splice(0).map((sent) => parseXml(sent).nodeName);

/** The session is at one, and three stands by. */
function armed(): [main: Socket, idle: Socket] {
  const main = clustered();
  stream.standBy(['ws://three/xmpp-websocket']);
  const idle = Socket.all.pop()!;
  idle.say(READY);
  return [main, idle];
}

test("resumes on the idle socket at the standby's report, without any timer", () => {
  const [main, idle] = armed();
  expect([idle.url, idle.sent]).toEqual(['ws://three/xmpp-websocket?room=r&previd=node-token&standby=1', []]);
  idle.say('<claimed xmlns="urn:other"/>', OPEN);
  expect(events).toEqual([]);
  idle.say(CLAIMED);
  expect([sentNames(idle), main.readyState]).toEqual([['open', 'auth', 'open', 'resume'], Socket.CLOSED]);
  idle.say(RESUMED);
  vi.advanceTimersByTime(9_000);
  expect([events, hosts(), idle.readyState]).toEqual([['offline', 'moved'], [], Socket.OPEN]);
});

test('tells the standby at once of a closed socket, and stays at its node if that lives', () => {
  const [main, idle] = armed();
  main.cut();
  expect(sentNames(idle)).toEqual(['lost']);
  idle.say(READY);
  vi.advanceTimersByTime(100);
  authenticate(at('one'));
  at('one').say(RESUMED);
  expect(events).toEqual(['offline', 'resumed']);
  idle.say(CLAIMED, RESUMED);
  expect(events.at(-1)).toBe('moved');
});

test.each([0, 100])('the report ends the reconnection that began %i ms before', (time) => {
  const [main, idle] = armed();
  main.cut();
  vi.advanceTimersByTime(time);
  idle.say(CLAIMED);
  vi.advanceTimersByTime(1_000);
  expect(Socket.all.map(({ readyState }) => readyState)).toEqual(time === 0 ? [] : [Socket.CLOSED]);
  idle.say(RESUMED);
  expect(events).toEqual(['offline', 'moved']);
});

test('the report overtakes a resumption under way, and survives one conflict with it', () => {
  const [main, idle] = armed();
  main.cut();
  vi.advanceTimersByTime(100);
  const slow = at('one');
  authenticate(slow);
  idle.say(CLAIMED);
  slow.say(RESUMED);
  expect([slow.readyState, events]).toEqual([Socket.CLOSED, ['offline']]);
  idle.say(RESUMED, CONFLICT, CLOSE);
  vi.advanceTimersByTime(100);
  authenticate(at('three'));
  at('three').say(RESUMED, CONFLICT);
  expect(events).toEqual(['offline', 'moved', 'offline', 'resumed', 'lost conflict']);
});

test.each([true, false])('a session whose node refuses goes to the standby only if that answers: %s', (answers) => {
  const [main, idle] = armed();
  main.cut();
  vi.advanceTimersByTime(100);
  if (answers) idle.say(READY);
  at('one').cut();
  at('two').onopen?.();
  const [used, unused] = answers ? [idle, at('two')] : [at('two'), idle];
  expect(sentNames(used)).toContain('resume');
  used.say(RESUMED);
  expect([events, sentNames(unused).includes('resume'), unused.readyState]).toEqual([['offline', 'moved'], false, Socket.CLOSED]);
});

test('the idle socket is closed when the standby is replaced or withdrawn, and with the stream', () => {
  for (const end of [() => stream.standBy(['ws://two/x']), () => stream.standBy([]), () => stream.close()]) {
    const [, idle] = armed();
    end();
    idle.say(CLAIMED);
    expect([idle.readyState, events]).toEqual([Socket.CLOSED, []]);
    stream.close();
    Socket.all = [];
    vi.advanceTimersByTime(60_000);
    expect(hosts()).toEqual([]);
  }
});

test('the idle socket tries each URL, backs off, and returns to the URL that worked', () => {
  clustered();
  stream.standBy(['ws://name/x', 'ws://address/x']);
  vi.advanceTimersByTime(5_500); // no answer
  at('address').cut();
  vi.advanceTimersByTime(499);
  expect(hosts()).toEqual(['name', 'address']);
  vi.advanceTimersByTime(501);
  at('name').cut();
  vi.advanceTimersByTime(1_000);
  at('address').say(READY);
  at('address').cut();
  vi.advanceTimersByTime(500);
  expect(hosts()).toEqual(['name', 'address', 'name', 'address', 'address']);
});

test('a new media path makes the node suspect only without an idle socket', () => {
  const [main, idle] = armed();
  main.take();
  stream.pathChanged();
  expect(main.take()).toBe('');
  idle.cut();
  stream.pathChanged();
  expect(main.take()).toContain('ping');
});

test('resumes elsewhere if the browser forbids the node that an offer has named', () => {
  const socket = clustered();
  stream.move('ws://forbidden');
  vi.stubGlobal('WebSocket', new Proxy(Socket, {
    construct(target, parameters: string[]) {
      if (parameters[0]!.includes('forbidden')) throw new Error('insecure');
      return Reflect.construct(target, parameters) as Socket;
    },
  }));
  socket.cut();
  vi.advanceTimersByTime(350);
  expect(hosts()).toEqual(['one']);
});
