import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { frameURL } from '../src/embed/script/options';
import { resolveInput } from '../src/settings/address';
import { atNode, readConfig } from '../src/settings/config';
import { backTo, followLoginLink, loginLink } from '../src/settings/login';
import { keepSecret, secretIn, takeSecret, withSecret } from '../src/settings/secret';

const SECRET = 'Ab-_'.repeat(10) + 'abc';
const FOLDER = new URL('https://meet.example/');
const CONFIG = { login: { openid: [{ name: 'School', url: '/api/v1/login/school' }] } };
let address: URL;

function visit(link: string): void {
  address = Object.assign(new URL(link, FOLDER), { replace: visit });
  vi.stubGlobal('location', address);
}

beforeEach(() => {
  const stored = new Map<string, string>();
  vi.stubGlobal('sessionStorage', { getItem: (key: string) => stored.get(key) ?? null, setItem: (key: string, value: string) => stored.set(key, value) });
  vi.stubGlobal('history', { replaceState: (_: unknown, __: string, link: string) => visit(link) });
  vi.stubGlobal('document', { querySelector: () => null });
});
afterEach(() => vi.unstubAllGlobals());

test.each([
  [`#key=${SECRET}`, SECRET],
  [`#config.subject="a"&key=${SECRET}&jwt="b"`, SECRET],
  [`#key%3D${SECRET}`, SECRET],
  [`#config.e2ee.key="${SECRET}"`, SECRET],
  [`#config.e2ee=${encodeURIComponent(JSON.stringify({ key: SECRET }))}`, SECRET],
  ['#key=123', '123'],
  ['#key=undefined', 'undefined'],
  ['#key=', ''],
  ['#key', ''],
  ['#config.e2ee.key=7', ''],
  ['#jwt="a"&config.e2ee.required=true', ''],
  ['', null],
  ['#monkey=1&keys=2&config.e2ee.externallyManagedKey=true', null],
])('the secret of %s is %j, and a damaged one does not mean a meeting in clear', (hash, secret) => {
  expect(secretIn(hash)).toBe(secret);
});

test('a link gets one secret and keeps its other parameters', () => {
  expect(withSecret('https://meet.example/reef', SECRET)).toBe(`https://meet.example/reef#key=${SECRET}`);
  expect(withSecret('https://meet.example/reef?a=1#key=old&b=2&config.e2ee.required=true', SECRET)).toBe(`https://meet.example/reef?a=1#key=${SECRET}&b=2`);
});

test("a secret after a room's name stays in the fragment", () => {
  expect(resolveInput(` Reef#key=${SECRET} `, FOLDER)).toBe(`https://meet.example/reef#key=${SECRET}`);
  expect(resolveInput(`meet.example/reef#key=${SECRET}`, FOLDER)).toBe(`https://meet.example/reef#key=${SECRET}`);
  expect(resolveInput('C# course', FOLDER)).toBe('https://meet.example/c%23%20course');
  const framed = frameURL('meet.example', { roomName: `reef#key=${SECRET}` }, 0, '');
  expect([framed.pathname, secretIn(framed.hash)]).toEqual(['/reef', SECRET]);
});

test('a secret in the path counts as damaged', () => {
  visit(`/reef%23key=${SECRET}`);
  expect(takeSecret()).toBe('');
});

test.each(['', '#config.e2ee.required=true', '#key=fromTheNode'])('the secret survives a login that comes back with "%s", once', (hash) => {
  visit(`/Reef#key=${SECRET}`);
  keepSecret(SECRET);
  visit(`/reef${hash}`);
  expect([takeSecret(), address.href]).toEqual([SECRET, `https://meet.example/reef#key=${SECRET}`]);
  visit('/reef');
  expect(takeSecret()).toBeNull();
});

test.each(['/other', '/other#key=fromTheNode'])('a login that comes back to %s joins nothing, once', (link) => {
  visit(`/reef#key=${SECRET}`);
  keepSecret(SECRET);
  visit(link);
  expect(takeSecret()).toBe('');
  visit('/other');
  expect(takeSecret()).toBeNull();
});

test("a login from a node's own name goes by the page at the cluster's domain, and the node learns no secret", () => {
  const page = new URL('https://n1.meet.example/reef');
  const config = readConfig({ ...CONFIG, inviteUrl: 'https://meet.example' }, new Map(), page);
  visit(loginLink(page, new URL('/', page), config, SECRET, 0));
  expect(address.origin + address.pathname).toBe('https://meet.example/reef');
  expect(followLoginLink(CONFIG, takeSecret())).toBe(true);
  expect(decodeURIComponent(address.href)).toBe('https://meet.example/api/v1/login/school?room=reef&state={"config.e2ee.required":true}');
  visit('/reef');
  expect(takeSecret()).toBe(SECRET);
  for (const index of ['1', '-1', '"length"']) {
    visit(`/reef#atoll.login=${index}`);
    expect(followLoginLink(CONFIG, SECRET)).toBe(false);
  }
});

test('the way back to the desktop app is marked too', () => {
  const state = (options: object) => new URL(backTo('https://meet.example/in', 'reef', options)).searchParams.get('state');
  expect([state({ app: true }), state({ app: true, encrypted: true })]).toEqual(['{"electron":true}', '{"electron":true,"config.e2ee.required":true}']);
});

test('a page that stays opens its stream at the nearer node, and falls back on its own', () => {
  const candidates = ['b', 'c'].map((node) => ({ node, url: `https://${node}.example` }));
  const config = readConfig({ websocket: '/team/xmpp-websocket', tenant: 'team', nearest: { node: 'a', candidates } }, new Map(), FOLDER);
  expect(atNode(config, 'https://b.example')).toMatchObject({
    websocket: 'wss://b.example/team/xmpp-websocket',
    elsewhere: ['wss://meet.example/team/xmpp-websocket', 'wss://c.example/team/xmpp-websocket'],
  });
});
