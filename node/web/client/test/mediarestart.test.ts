/** The restarts of meeting/media.ts, with a real Session on a fake peer connection. */
import { signal } from '@preact/signals';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DESKTOP } from '../src/layout/budget';
import type { LocalMedia } from '../src/media/local';
import { ICE_SERVERS_INTERVAL, MediaRoom } from '../src/meeting/media';
import { readConfig } from '../src/settings/config';
import { State } from '../src/state/state';
import { RequestError } from '../src/xmpp/iq';
import { serialize } from '../src/xmpp/xml';
import { connection, FakeConnection, stubConnections } from './fakeconnection';
import { PAGE } from './meeting';
import { OFFER } from './offer';
import { parseXml } from './xml';

vi.mock('../src/settings/basepath', async (original) => ({
  ...(await original<object>()),
  base: () => new URL('https://meet.example/'),
}));

let media: MediaRoom;
let state: State;
/** the Jingle actions that the page has sent */
let actions: string[];
/** the node's current relay, '' if it does not answer */
let relay: string;
/** an action that the node refuses */
let refused: string;
let refusal: Error;
let sessions: number;
/** the constraints that the page has sent over XMPP */
let early: string[];
let sockets: { onopen?(): void }[];

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const jingle = (xml: string) =>
  media.jingle(parseXml('<iq id="1"/>'), parseXml(xml), { endpoint: 'aaaaaaaa', responder: 'me', focus: 'focus' });

async function offer(): Promise<void> {
  jingle(OFFER.replace('sid="s1"', `sid="s${++sessions}"`));
  await pass(10);
}

async function restart(): Promise<void> {
  const transport = '<transport xmlns="urn:xmpp:jingle:transports:ice-udp:1" ufrag="u" pwd="p" ice-generation="1"/>';
  jingle(`<jingle action="transport-info" sid="s${sessions}"><content>${transport}</content></jingle>`);
  await pass(10);
}

async function fallSilent(): Promise<void> {
  await pass(3_000);
  connection().silent = true;
  await pass(1_500);
}

async function request(iq: Element): Promise<Element> {
  const action = /action="([^"]*)"/.exec(serialize(iq))?.[1];
  if (serialize(iq).includes('json-message')) early.push(iq.textContent);
  else if (action) actions.push(action);
  if (action ? action === refused : relay === '') throw refusal;
  return parseXml(`<iq><services xmlns="urn:xmpp:extdisco:2"><service type="turn" host="${relay}"/></services></iq>`);
}

beforeEach(async () => {
  vi.useFakeTimers();
  vi.spyOn(Math, 'random').mockReturnValue(1);
  stubConnections();
  vi.stubGlobal(
    'WebSocket',
    class {
      static OPEN = 1;
      close = vi.fn();
      onopen?(): void;
      constructor() {
        sockets.push(this);
      }
    },
  );
  [state, actions, relay, refused, sessions] = [new State(), [], 'old', '', 0];
  early = [];
  sockets = [];
  refusal = new Error('refused');
  const local = {
    devices: { setMicrophone: vi.fn() },
    audio: signal(null),
    camera: signal(null),
    screen: { video: signal(null) },
  };
  const ignore = vi.fn();
  media = new MediaRoom(state, local as unknown as LocalMedia, readConfig(undefined, new Map(), PAGE), {
    request,
    standby: ignore,
    rerouted: ignore,
    flows: ignore,
    moves: ignore,
    transcribed: vi.fn(),
    lowerHand: ignore,
    unsent: ignore,
    screenRefused: ignore,
    budget: signal(DESKTOP),
  });
  await media.fetchIceServers();
  await offer();
  connection().become('connected');
  expect(actions.splice(0)).toEqual(['session-accept']);
  relay = 'new';
});

afterEach(() => {
  media.end();
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
  expect(FakeConnection.violations).toEqual([]);
});

test.each([
  ['new', 'turn:new'],
  ['', 'turn:old'],
])('a failed session is replaced (the relay is now %j)', async (now, used) => {
  relay = now;
  const failed = connection();
  failed.become('failed');
  await pass(2_000);
  expect([actions, failed.signalingState, state.session.value]).toEqual([['session-terminate'], 'closed', 'none']);
  await offer();
  expect(connection().gathered).toEqual([[used]]);
});

test('replacements back off, until a session has been stable', async () => {
  const delays: number[] = [];
  for (const stable of [false, false, false, true]) {
    if (stable) connection().become('connected');
    await pass(stable ? 31_000 : 0);
    connection().become('failed');
    const start = Date.now();
    while (state.session.value !== 'none') await pass(500);
    delays.push(Date.now() - start);
    await offer();
  }
  expect(delays).toEqual([2_000, 4_000, 8_000, 2_000]);
});

test('a session that recovers, or that the node replaces, is not terminated', async () => {
  connection().become('failed');
  connection().become('connected');
  await pass(10_000);
  connection().become('failed');
  await offer();
  await pass(10_000);
  expect([actions, FakeConnection.all.map(({ signalingState }) => signalingState)]).toEqual([
    ['session-accept'],
    ['closed', 'stable'],
  ]);
});

test('an accept that the node refuses leads to a new session', async () => {
  vi.spyOn(console, 'error').mockReturnValue();
  refused = 'session-accept';
  await offer();
  await pass(2_000);
  expect(actions).toEqual(['session-accept', 'session-terminate']);
});

test('silence after a resumption asks for an ICE restart, which uses fresh servers', async () => {
  await fallSilent();
  media.resumed(false);
  await pass(10);
  await restart();
  connection().silent = false;
  await pass(10_000);
  expect([actions, connection().gathered]).toEqual([
    ['session-info', 'transport-info'],
    [['turn:old'], ['turn:new']],
  ]);
});

test.each([
  ['session-info', 10],
  ['', 3_000],
])('an ICE restart that does not help (refused: %j) leads to a new session', async (action, delay) => {
  refused = action;
  await fallSilent();
  media.resumed(false);
  await pass(delay);
  expect(actions).toEqual(['session-info', 'session-terminate']);
});

test('after a move, the page leaves the restart to the new node for 3 s', async () => {
  await fallSilent();
  media.resumed(true);
  await pass(2_900);
  expect(actions).toEqual([]);
  await pass(100);
  expect(actions).toEqual(['session-terminate']);
});

test('a planned hand-over renews the servers', async () => {
  media.resumed(false);
  await pass(5_000);
  await restart();
  expect(connection().gathered.at(-1)).toEqual(['turn:new']);
});

test('the servers are renewed long before their credentials expire', async () => {
  media.end();
  const stop = media.renewIceServers();
  await pass(ICE_SERVERS_INTERVAL);
  stop();
  await offer();
  expect(connection().gathered).toEqual([['turn:new']]);
});

test.each([
  ['closed', 0],
  ['bad-request', 1],
])('an ICE restart that ends with %s logs %d errors', async (condition, errors) => {
  const logged = vi.spyOn(console, 'error').mockReturnValue();
  refused = 'transport-info';
  refusal = new RequestError(condition);
  await restart();
  expect(logged).toHaveBeenCalledTimes(errors);
});

test("every session's constraints go over XMPP until its channel has opened", async () => {
  media.sizes.want({ heights: { 'b-v0': 360 }, onStage: [] });
  await pass(50);
  sockets[0]!.onopen!();
  media.sizes.want({ heights: { 'b-v0': 180 }, onStage: [] });
  await pass(1_000);
  expect(early).toHaveLength(1);
  await offer();
  await pass(50);
  expect(early.map((text) => JSON.parse(text).defaultConstraints.maxHeight)).toEqual([360, 180]);
});
