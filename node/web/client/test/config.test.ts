import { expect, test } from 'vitest';
import { hashParameters } from '../src/settings/address';
import { atNode, readConfig, socketsOf } from '../src/settings/config';
import { ALL_FEATURES } from '../src/settings/features';

const here = new URL('https://meet.example/demo');

test('without config.js everything is derived from the address', () => {
  expect(readConfig(undefined, new Map(), here)).toEqual({
    hosts: { domain: 'meet.example', muc: 'conference.meet.example', focus: 'focus.meet.example' },
    adaptive: true,
    websocket: 'wss://meet.example/xmpp-websocket',
    elsewhere: [],
    nodes: new Map(),
    codecs: ['VP8', 'VP9', 'H264', 'AV1'],
    prejoin: true,
    startWithAudioMuted: false,
    startWithVideoMuted: false,
    startAudioMuted: 10,
    startVideoMuted: Infinity,
    audioQuality: { stereo: false, bitrate: 0 },
    inviteUrl: '',
    resolution: 720,
    subject: '',
    localSubject: '', spokenLanguage: '', dialIn: false,
    title: '',
    audioOnly: false,
    lastN: Infinity,
    features: ALL_FEATURES,
    recording: { file: false, stream: false },
    hiddenDomain: 'recorder.meet.example',
    tenant: false,
    login: { passwords: false, openid: [] },
  });
});

test('a link overrides what concerns the person, never where the page connects to', () => {
  const base = { hosts: { domain: 'a.example' }, websocket: 'ws://a.example:8080/xmpp-websocket', prejoinConfig: { enabled: true } };
  const hash = new Map<string, unknown>([
    ['config.prejoinConfig.enabled', false],
    ['config.startWithVideoMuted', true],
    ['config.websocket', 'wss://evil.example/'],
    ['config.hosts.domain', 'evil.example'],
    ['config.resolution', 'huge'],
  ]);
  const config = readConfig(base, hash, here);
  expect(config.websocket).toBe('ws://a.example:8080/xmpp-websocket');
  expect(config.hosts.domain).toBe('a.example');
  expect(config.prejoin).toBe(false);
  expect(config.startWithVideoMuted).toBe(true);
  expect(config.resolution).toBe(720);
});

test('a link that skips the page before joining starts neither microphone nor camera; config.js may', () => {
  const muted = (base: unknown, ...hash: [string, unknown][]) => {
    const { startWithAudioMuted, startWithVideoMuted } = readConfig(base, new Map(hash), here);
    return [startWithAudioMuted, startWithVideoMuted];
  };
  const on: [string, unknown][] = [['config.startWithAudioMuted', false], ['config.startWithVideoMuted', false]];
  expect(muted({}, ['config.prejoinConfig.enabled', false])).toEqual([true, true]);
  expect(muted({}, ['config.prejoinPageEnabled', false], ...on)).toEqual([true, true]);
  expect(muted({}, ...on)).toEqual([false, false]);
  const skipped = { prejoinConfig: { enabled: false } };
  expect(muted(skipped, ['config.prejoinConfig.enabled', false])).toEqual([false, false]);
  expect(muted(skipped, ['config.startWithVideoMuted', true])).toEqual([false, true]);
  expect(muted({ ...skipped, startWithAudioMuted: true }, ...on)).toEqual([true, false]);
});

test('codecs are taken in the order that the node names, the rest after them', () => {
  const codecs = (codecPreferenceOrder: unknown) => readConfig({ videoQuality: { codecPreferenceOrder } }, new Map(), here).codecs;
  expect(codecs(['av1', 'VP9', 'H265', 'AV1'])).toEqual(['AV1', 'VP9', 'VP8', 'H264']);
  expect(codecs('AV1')).toEqual(['VP8', 'VP9', 'H264', 'AV1']);
  const link = new Map<string, unknown>([['config.videoQuality.codecPreferenceOrder', ['H264']]]);
  expect(readConfig({}, link, here).codecs[0]).toBe('H264');
});

test('both names of the page before joining work, in config.js and in links', () => {
  const prejoin = (base: unknown, ...hash: [string, unknown][]) => readConfig(base, new Map(hash), here).prejoin;
  expect(prejoin({ prejoinPageEnabled: false })).toBe(false);
  expect(prejoin({}, ['config.prejoinPageEnabled', false])).toBe(false);
  expect(prejoin({ prejoinConfig: { enabled: false } }, ['config.prejoinConfig.enabled', true])).toBe(true);
  expect(prejoin({}, ['config.prejoinConfig.enabled', 'no'])).toBe(true);
});

test('the other nodes that can be tried: the cluster by its name, then those that the node names', () => {
  const nearest = { node: 'a', region: 'eu', candidates: [{ node: 'b', region: 'us', url: 'https://b.meet.example' }] };
  const config = { hosts: { domain: 'meet.example' }, websocket: '/xmpp-websocket', nearest };
  expect(readConfig(config, new Map(), new URL('https://a.meet.example/room')).elsewhere).toEqual([
    'wss://meet.example/xmpp-websocket',
    'wss://b.meet.example/xmpp-websocket',
  ]);
});

test('nodes that have no names are tried by their addresses, and the own one is none of them', () => {
  const candidates = [{ node: 'a', url: '', address: 'http://192.0.2.1:8080' }, { node: 'b', url: '', address: 'http://192.0.2.2:8080' }, { node: 'c', url: '' }];
  const config = readConfig({ nearest: { node: 'a', candidates } }, new Map(), new URL('http://192.0.2.1:8080/room'));
  expect(config.elsewhere).toEqual(['ws://192.0.2.2:8080/xmpp-websocket']);
});

test('a standby is reached by the URL that the server gives, then by the one in config.js, if the CSP allows them', () => {
  const nearest = { node: 'a', candidates: [{ node: 'a', url: 'https://example.org' }], further: [{ node: 'b', address: 'https://192.0.2.2' }] };
  const folder = new URL('https://example.org/meet/team/');
  const config = readConfig({ tenant: 'team', nearest }, new Map(), new URL('demo', folder), folder);
  expect(socketsOf(config, 'b', 'wss://b.example.org')).toEqual(['wss://b.example.org/team/xmpp-websocket', 'wss://192.0.2.2/team/xmpp-websocket']);
  expect(socketsOf(config, 'a', 'wss://example.org')).toEqual(['wss://example.org/meet/team/xmpp-websocket']);
  for (const url of ['', 'no url', 'data:,x', 'wss://c.example', 'wss://c.example.org:8443', 'ws://c.example.org']) expect(socketsOf(config, 'c', url)).toEqual([]);
});

test("a proxy's path prefix is no part of the way to another node, and a tenant is", () => {
  const nearest = { node: 'a', candidates: ['b', 'c'].map((node) => ({ node, url: `https://${node}.example` })) };
  for (const [tenant, path] of [['', ''], ['team', '/team']]) {
    const folder = new URL(`https://example.org/services/meet${path}/`);
    expect(atNode(readConfig({ tenant, nearest }, new Map(), new URL('demo', folder), folder), 'https://b.example')).toMatchObject({
      websocket: `wss://b.example${path}/xmpp-websocket`,
      elsewhere: [`wss://example.org/services/meet${path}/xmpp-websocket`, `wss://c.example${path}/xmpp-websocket`],
    });
  }
});

test('below a path of a site and below a tenant sockets are there too', () => {
  const folder = new URL('https://meet.example/team/');
  const config = readConfig({ websocket: 'wss://meet.example/xmpp-websocket', tenant: 'team' }, new Map(), new URL('https://meet.example/team/demo'), folder);
  expect([config.websocket, config.tenant]).toEqual(['wss://meet.example/team/xmpp-websocket', true]);
  expect(readConfig({}, new Map(), new URL('https://meet.example/team/demo'), folder).websocket).toBe('wss://meet.example/team/xmpp-websocket');
});

test('ways to log in are those of the web, and a proxy may take their path off', () => {
  const openid = [{ name: 'School', url: 'https://meet.example/login/school' }, { name: 'Evil', url: 'javascript:alert(1)' }, { name: 'Nowhere' }, null, { name: 'Far', url: 'https://id.example/?a=b' }];
  const config = readConfig({ login: { passwords: true, openid } }, new Map(), new URL('https://meet.example/site/demo'), new URL('https://meet.example/site/'));
  expect(config.login).toEqual({
    passwords: true,
    openid: [{ name: 'School', url: 'https://meet.example/site/login/school' }, { name: 'Far', url: 'https://id.example/?a=b' }],
  });
});

test('a link can change the audio quality and the size of a large room, but not the invitation link', () => {
  const base = { audioQuality: { stereo: true, opusMaxAverageBitrate: 96_000 }, startAudioMuted: false, startVideoMuted: 0, inviteUrl: 'https://meet.example' };
  expect(readConfig(base, new Map(), here)).toMatchObject({ audioQuality: { stereo: true, bitrate: 96_000 }, startAudioMuted: Infinity, startVideoMuted: 0 });
  const hash = new Map<string, unknown>([['config.audioQuality.opusMaxAverageBitrate', 1e9], ['config.startAudioMuted', 3], ['config.inviteUrl', 'https://evil.example']]);
  expect(readConfig(base, hash, here)).toMatchObject({ audioQuality: { stereo: true, bitrate: 0 }, startAudioMuted: 3, inviteUrl: 'https://meet.example' });
});

test.each<[string, object]>([
  ['config.startWithAudioMuted=1&config.startWithVideoMuted="1"', { startWithAudioMuted: true, startWithVideoMuted: true }],
  ['config.startWithAudioMuted=0&config.startWithVideoMuted="false"', { startWithAudioMuted: false, startWithVideoMuted: false }],
  ['config.startAudioOnly=true', { audioOnly: true, startWithAudioMuted: false, startWithVideoMuted: true }],
  ['config.prejoinConfig={"enabled":false}', { prejoin: false, startWithAudioMuted: true }],
  ['config.prejoinConfig={"enabled":0}', { prejoin: false }],
  ['config.prejoinConfig=0', { prejoin: false }],
  ['config.prejoinConfig={"enabled":false}&config.prejoinConfig.enabled=true', { prejoin: true }],
  ['config.prejoinPageEnabled=undefined&config.subject=undefined&config.callDisplayName=null', { prejoin: true, subject: '', title: '' }],
  ['config.callDisplayName="Budget"&config.subject=2027&config.localSubject="undefined"', { title: 'Budget', subject: '2027', localSubject: 'undefined' }],
  ['config.videoQuality={"codecPreferenceOrder":["AV1"]}&config.resolution="360"', { codecs: ['AV1', 'VP8', 'VP9', 'H264'], resolution: 360 }],
  ['config.channelLastN="4"', { lastN: 4 }],
  ['config.channelLastN=-1', { lastN: Infinity }],
  ['config.toolbarButtons=["camera","chat"]&config.disablePolls=1', { features: { camera: true, chat: true, polls: false, microphone: false, kick: true } }],
  ['interfaceConfig.TOOLBAR_BUTTONS=["hangup"]&config.remoteVideoMenu={"disableKick":true}', { features: { hangup: true, camera: false, kick: false, muteOthers: true } }],
])('%s is read as applications mean it', (hash, config) => {
  expect(readConfig({}, hashParameters(hash), here)).toMatchObject(config);
});

test('a named site starts microphone and camera without the prejoin screen', () => {
  const hash = hashParameters('config.prejoinConfig.enabled=false&config.startWithVideoMuted=true');
  expect(readConfig({}, hash, here, undefined, true)).toMatchObject({ prejoin: false, startWithAudioMuted: false, startWithVideoMuted: true });
});

test('nodes of other regions are tried last', () => {
  const [b, far] = ['b', 'far'].map((node) => ({ node, url: `https://${node}.test` }));
  const nearest = { node: 'a', remote: [far], candidates: [b] };
  const config = readConfig({ nearest }, new Map(), new URL('https://a.test/room'));
  expect(config.elsewhere).toEqual(['wss://b.test/xmpp-websocket', 'wss://far.test/xmpp-websocket']);
});
