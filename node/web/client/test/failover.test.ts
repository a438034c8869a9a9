import { signal } from '@preact/signals';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Transport } from '../src/jingle/offer';
import { DESKTOP } from '../src/layout/budget';
import type { LocalMedia } from '../src/media/local';
import { MediaRoom } from '../src/meeting/media';
import { State } from '../src/state/state';
import { readConfig } from '../src/settings/config';
import { serialize } from '../src/xmpp/xml';
import { PAGE } from './meeting';
import { OFFER } from './offer';
import { parseXml } from './xml';

const seen = vi.hoisted(() => ({ restarts: [] as string[], relayed: false, path: 'holder', bytes: 0 }));

vi.mock('../src/settings/basepath', async (original) => ({ ...(await original<object>()), base: () => new URL('https://meet.example/') }));
vi.mock('../src/jingle/session', () => ({
  Closed: Error,
  Session: class {
    constructor(readonly offer: object) {}
    accept = () => new Promise(() => undefined);
    received = async () => ({ bytes: ++seen.bytes, checks: 0, path: seen.path });
    statistics = async () => [];
    relayed = () => seen.relayed;
    restartIce = async ({ generation }: Transport, servers: RTCIceServer[]) => void seen.restarts.push(`${generation} ${servers[0]?.urls ?? ''}`);
    close() {}
  },
}));

let media: MediaRoom;
let events: string[];
let channels: string[];
let answerServices: (host: string) => Promise<unknown>;

const jingle = (xml: string) => media.jingle(parseXml('<iq id="1" from="focus"/>'), parseXml(xml), { endpoint: 'aaaaaaaa', responder: 'me', focus: 'focus' });
const STANDBY = '<standby xmlns="urn:atoll:standby" node="s" url="wss://s.example"/>';

function restart(generation: number, inside = ''): Promise<unknown> {
  const transport = `<transport xmlns="urn:xmpp:jingle:transports:ice-udp:1" ufrag="u" pwd="p" ice-generation="${generation}">${inside}</transport>`;
  jingle(`<jingle action="transport-info" sid="s1"><content>${transport}</content></jingle>`);
  return vi.advanceTimersByTimeAsync(0);
}

beforeEach(() => {
  vi.useFakeTimers();
  [events, channels, seen.restarts, seen.path, seen.relayed] = [[], [], [], 'holder', false];
  vi.stubGlobal('WebSocket', class {
    static OPEN = 1;
    readyState = 1;
    constructor(url: string) {
      channels.push(new URL(url).host);
    }
    send() {}
    close() {}
  });
  const local = { devices: { setMicrophone: vi.fn() }, audio: signal(null), camera: signal(null), screen: { video: signal(null) } };
  media = new MediaRoom(new State(), local as unknown as LocalMedia, readConfig(undefined, new Map(), PAGE), {
    request: (iq) =>
      new Promise((resolve) => {
        expect(serialize(iq)).toContain('<services');
        answerServices = (host) => {
          resolve(parseXml(`<iq><services xmlns="urn:xmpp:extdisco:2"><service type="turn" host="${host}"/></services></iq>`));
          return vi.advanceTimersByTimeAsync(0);
        };
      }),
    standby: (standby) => events.push(standby ? `${standby.node} ${standby.url}` : 'none'),
    rerouted: () => events.push('rerouted'),
    flows: vi.fn(),
    moves: vi.fn(),
    transcribed: vi.fn(), lowerHand: vi.fn(),
    unsent: vi.fn(),
    screenRefused: vi.fn(),
    budget: signal(DESKTOP),
  });
  jingle(OFFER);
});

afterEach(() => {
  media.end();
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test('a restart names the standby; another restart or the end of the session withdraws it', async () => {
  await restart(1, STANDBY);
  await restart(2);
  await restart(3, STANDBY);
  jingle('<jingle action="session-terminate" sid="s1"/>');
  expect(events).toEqual(['s wss://s.example', 'none', 's wss://s.example', 'none']);
});

test('arming waits for fresh TURN servers, and holds up no other restart', async () => {
  await restart(1, STANDBY);
  await answerServices('fresh');
  await restart(2, STANDBY);
  await restart(3);
  expect(seen.restarts).toEqual(['1 turn:fresh', '3 turn:fresh']);
});

test('with a relay, a restart in place waits for TURN servers too, but not one after a resumption', async () => {
  seen.relayed = true;
  await restart(1);
  await answerServices('alive');
  media.resumed(true);
  await restart(2);
  expect(seen.restarts).toEqual(['1 turn:alive', '2 turn:alive']);
});

test('the bridge channel follows a resumption at once, although media flows and the old socket is open', async () => {
  const channel = (host: string) => `<web-socket xmlns="http://jitsi.org/protocol/colibri" url="wss://${host}/colibri-ws/n/c/e"/>`;
  media.resumed(true);
  await restart(1, channel('standby'));
  expect([channels, seen.restarts]).toEqual([['node.example', 'standby'], ['1 ']]);
  await vi.advanceTimersByTimeAsync(3_000);
  await restart(2, channel('drained-to'));
  expect(channels).toHaveLength(2);
});

test('a change of the media path is reported while a standby is named', async () => {
  for (const path of ['holder', 'other']) {
    seen.path = path;
    await vi.advanceTimersByTimeAsync(500);
  }
  await restart(1, STANDBY);
  for (const path of ['', 'other', 'standby', 'standby']) {
    seen.path = path;
    await vi.advanceTimersByTimeAsync(500);
  }
  expect(events).toEqual(['s wss://s.example', 'rerouted']);
});
