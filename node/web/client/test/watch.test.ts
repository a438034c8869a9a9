import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { atNode, readConfig } from '../src/settings/config';
import { endpoints, readRoom } from '../src/watch/link';
import { Viewer } from '../src/watch/viewer';
import { readIceServers, withAudioNack } from '../src/watch/whep';

const NODES = ['https://a.example/whep/reef', 'https://b.example/whep/reef'] as const;
const [A, B] = NODES;

class FakeConnection {
  static all: FakeConnection[] = [];
  static blocked = false;
  connectionState = 'new';
  onconnectionstatechange = (): void => undefined;
  readonly transport = { state: 'connected' };
  configuration: RTCConfiguration = {};
  silent = false;
  #bytes = 0;

  constructor() {
    FakeConnection.all.push(this);
  }
  addTransceiver = (kind: string) => ({ receiver: { track: { kind }, transport: this.transport } });
  createDataChannel = () => ({ readyState: 'connecting' });
  createOffer = async () => ({ type: 'offer', sdp: 'offer' });
  getConfiguration = () => this.configuration;
  setConfiguration(configuration: RTCConfiguration): void {
    if (JSON.stringify(configuration).includes('?transport=')) throw new SyntaxError('as some builds of WebKit do');
    this.configuration = configuration;
  }
  setLocalDescription = async () => undefined;
  getReceivers = () => [];
  getStats = async () => [{ type: 'candidate-pair', bytesReceived: this.silent ? this.#bytes : ++this.#bytes }];
  close = () => void (this.connectionState = 'closed');
  async setRemoteDescription(): Promise<void> {
    if (FakeConnection.blocked) return;
    setTimeout(() => {
      this.connectionState = 'connected';
      this.onconnectionstatechange();
    }, 10);
  }
}

type Reply = { status: number; headers?: Record<string, string>; via?: string; after?: number } | 'down';
let reply: (url: string, bearer: string, gathers: boolean) => Reply;
let requests: string[];
const connection = (): FakeConnection => FakeConnection.all.at(-1)!;
const pass = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);
const CREATED = { status: 201, headers: { Location: '/whep/reef/id', Link: '<stun:a.example:3478>; rel="ice-server"' } };

beforeEach(() => {
  vi.useFakeTimers();
  vi.spyOn(Math, 'random').mockReturnValue(0);
  [FakeConnection.all, FakeConnection.blocked, requests] = [[], false, []];
  vi.stubGlobal('RTCPeerConnection', FakeConnection);
  vi.stubGlobal('fetch', async (target: string, { method, headers = {} }: { method: string; headers?: Record<string, string> }) => {
    const url = target.replace(/\?channel=1&gather=[01]$/, '');
    const bearer = headers['Authorization']?.slice('Bearer '.length) ?? '';
    requests.push(`${method} ${url} ${bearer}`.trim());
    const answer = reply(url, bearer, target.endsWith('1'));
    if (answer === 'down') throw new TypeError('Failed to fetch');
    if (answer.after) await new Promise((resolve) => setTimeout(resolve, answer.after));
    return { status: answer.status, url: answer.via ?? url, redirected: 'via' in answer, headers: new Map(Object.entries(answer.headers ?? {})), text: async () => 'answer' };
  });
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

async function watch(key = '', login = { token: '', session: '' }, nodes: readonly string[] = NODES): Promise<Viewer> {
  const person = Object.assign(login, { refuse: () => void (login.token = ''), forget: () => void (login.session = '') });
  const viewer = new Viewer(key, person);
  void viewer.watch(nodes);
  await pass(20);
  return viewer;
}

test('a viewer waits for hours with one peer connection, as seldom as the node asks, and sees the end', async () => {
  reply = () => ({ status: 409, headers: { 'Retry-After': '5' } });
  const viewer = await watch();
  await pass(7_200_000);
  expect([viewer.phase.value, FakeConnection.all.length, ...NODES.map((node) => requests.filter((request) => request.includes(node)).length)]).toEqual(['waiting', 1, 1_441, 241]);
  reply = () => CREATED;
  await pass(60_000);
  expect([viewer.phase.value, connection().configuration.iceServers]).toEqual(['playing', [{ urls: 'stun:a.example:3478' }]]);

  reply = () => ({ status: 409 });
  requests = [];
  connection().transport.state = 'closed';
  await pass(1_000);
  expect([viewer.phase.value, viewer.tracks.value, requests]).toEqual(['ended', null, [`DELETE ${A}/id`, `POST ${A}`, `POST ${B}`]]);
});

test('a node that has lost the meeting is left for one that has it', async () => {
  reply = () => CREATED;
  const viewer = await watch();
  const phases: string[] = [];
  viewer.phase.subscribe((phase) => phases.push(phase));
  reply = (url) => (url === A ? { status: 409 } : CREATED);
  connection().transport.state = 'closed';
  await pass(1_000);
  expect([phases, requests.at(-1)]).toEqual([['playing', 'reconnecting', 'playing'], `POST ${B}`]);
});

test('a node that falls silent is left for the next one', async () => {
  reply = () => CREATED;
  const viewer = await watch('KEY');
  await pass(1_000);
  const first = viewer.tracks.value;
  connection().silent = true;
  await pass(3_000);
  expect(requests).toEqual([`POST ${A} KEY`, `POST ${B} KEY`, `DELETE ${A}/id`]);
  expect([viewer.phase.value, viewer.tracks.value === first]).toEqual(['playing', false]);
  viewer.stop();
  await pass(60_000);
  expect(requests.slice(3)).toEqual([`DELETE ${B}/id`]);
});

test('a silent node is left within half a second if another answers, past one that is down', async () => {
  const C = 'https://c.example/whep/reef';
  reply = () => CREATED;
  const viewer = await watch('', undefined, [A, B, C]);
  await pass(1_000);
  reply = (url) => (url === C ? CREATED : 'down');
  connection().silent = true;
  await pass(500);
  expect([viewer.phase.value, requests]).toEqual(['playing', [`POST ${A}`, `POST ${B}`, `POST ${C}`, `DELETE ${A}/id`]]);
  await pass(1_000);
  connection().silent = true;
  await pass(500);
  expect(requests.slice(4)).toEqual([`POST ${A}`, `POST ${B}`]);
});

test.each(['down', 'late'] as const)('a short outage keeps the session if the other node is %s', async (other) => {
  reply = () => CREATED;
  const viewer = await watch();
  await pass(1_000);
  const [first, tracks] = [connection(), viewer.tracks.value];
  reply = () => (other === 'down' ? other : { ...CREATED, after: 700 });
  first.silent = true;
  await pass(800);
  first.silent = false;
  await pass(5_000);
  expect(viewer.tracks.value).toBe(tracks);
  expect([requests.slice(1), connection().connectionState]).toEqual([other === 'down' ? [`POST ${B}`, `POST ${A}`] : [`POST ${B}`, `DELETE ${B}/id`], 'closed']);
});

test.each([
  ['down', 'reconnecting'],
  [{ status: 503 }, 'busy'],
] as const)('a node that answers %j is skipped at once, and a round of them is followed by a pause', async (refusal, phase) => {
  reply = () => refusal;
  const viewer = await watch();
  expect([viewer.phase.value, requests]).toEqual([phase, [`POST ${A}`, `POST ${B}`]]);
  reply = (url) => (url === A ? refusal : CREATED);
  await pass(3_100);
  expect(viewer.phase.value).toBe('playing');
});

test('a network without media is named', async () => {
  reply = () => CREATED;
  FakeConnection.blocked = true;
  const viewer = await watch();
  await pass(21_000);
  expect([viewer.phase.value, FakeConnection.all.map(({ connectionState }) => connectionState)]).toEqual(['blocked', ['closed', 'closed']]);
});

test('the key is sent again after a redirect to another node', async () => {
  reply = (url) => (url === A ? { status: 401, via: B } : CREATED);
  const viewer = await watch('KEY');
  expect([viewer.phase.value, requests]).toEqual(['playing', [`POST ${A} KEY`, `POST ${B} KEY`]]);
});

test('expired logins are dropped, and a login and a password are each asked for once', async () => {
  const login = { token: 'old', session: 'older' };
  reply = (_, bearer) => {
    if (!bearer.startsWith('fresh')) return { status: 401, headers: { 'WWW-Authenticate': 'Bearer realm="atoll", scope="login"' } };
    return bearer === 'fresh~s%C3%A9same%20~' ? CREATED : { status: 401, headers: { 'WWW-Authenticate': 'Bearer realm="atoll"' } };
  };
  const viewer = await watch('', login);
  await pass(600_000);
  expect([viewer.phase.value, requests]).toEqual(['login', [`POST ${A} old`, `POST ${A} older`, `POST ${A}`]]);
  login.session = 'fresh';
  viewer.retry();
  await pass(600_000);
  expect([viewer.phase.value, requests.length]).toEqual(['locked', 4]);
  viewer.enterPassword('sésame ~');
  await pass(20);
  expect(viewer.phase.value).toBe('playing');
});

test("the endpoints are the nearest node's, the page's, the cluster's and the other nodes'", () => {
  const page = new URL('https://n1.meet.example/team/static/watch.html?lang=de&room=Caf%C3%A9');
  const nearest = { node: 'n1', candidates: [{ node: 'n2', url: 'https://n2.meet.example' }, { node: 'n3', url: 'https://n3.meet.example' }] };
  const config = readConfig({ hosts: { domain: 'meet.example' }, tenant: 'team', nearest }, new Map(), page, new URL('/team/', page));
  expect(endpoints(atNode(config, 'https://n3.meet.example'), readRoom(page.search))).toEqual(['n3.', 'n1.', '', 'n2.'].map((node) => `https://${node}meet.example/team/whep/caf%c3%a9`));
});

test('ICE servers are read from joined Link headers', () => {
  const links = '<stun:[::1]:3478>; rel="ice-server", <https://a.example/>; rel="other", <turns:a.example:443?transport=tcp>; rel="ice-server"; username="1:a,b"; credential="c;d="';
  expect(readIceServers(links)).toEqual([{ urls: 'stun:[::1]:3478' }, { urls: 'turns:a.example:443?transport=tcp', username: '1:a,b', credential: 'c;d=' }]);
});

test('a TURN URL that the browser rejects does not prevent playing', async () => {
  reply = () => ({ status: 201, headers: { Location: '/whep/reef/id', Link: '<turn:a.example:3478?transport=udp>; rel="ice-server"; username="u"; credential="c"' } });
  const viewer = new Viewer('', { token: '', session: '', refuse: vi.fn(), forget: vi.fn() });
  void viewer.watch(NODES);
  await pass(100);
  expect([viewer.phase.value, connection().configuration.iceServers]).toEqual(['playing', [{ urls: 'turn:a.example:3478', username: 'u', credential: 'c' }]]);
  viewer.stop();
});

test('a viewer that was forwarded to a node that dies is served by the forwarder', async () => {
  reply = (_url, _bearer, gathers) => (gathers ? CREATED : 'down');
  const viewer = await watch();
  await pass(1_000);
  reply = (url, _, gathers) => (url === A && !gathers ? CREATED : 'down');
  connection().silent = true;
  await pass(500);
  expect([viewer.phase.value, requests.slice(1)]).toEqual(['playing', [`POST ${B}`, `POST ${A}`, `DELETE ${A}/id`]]);
});

test('a viewer without media is not forwarded again', async () => {
  const asked: boolean[] = [];
  reply = (url, _, gathers) => {
    if (url === A) asked.push(gathers);
    return CREATED;
  };
  FakeConnection.blocked = true;
  await watch();
  await pass(25_000);
  expect(asked).toEqual([true, false]);
});

test.each([
  [CREATED, 'playing'],
  [{ status: 401 }, 'locked'],
])('a refused pass is shown to each node once', async (second, phase) => {
  reply = (url) => (url === A ? { status: 401 } : second);
  const viewer = await watch(`pass-${'0'.repeat(64)}`);
  expect([viewer.phase.value, requests.length]).toEqual([phase, 2]);
});

test('the offer asks for lost audio', () => {
  const opus = 'a=rtpmap:109 opus/48000/2\r\n';
  expect(withAudioNack({ type: 'offer', sdp: `v=0\r\n${opus}` }).sdp).toBe(`v=0\r\n${opus}a=rtcp-fb:109 nack\r\n`);
});
