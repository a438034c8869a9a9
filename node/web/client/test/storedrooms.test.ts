import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Api } from '../src/rooms/api';
import { currentHostKey, hostKeyFor, hostKeys, keepHostKey, MAX_HOST_KEYS, openByKey, takeHostKey } from '../src/rooms/hostkeys';
import { forgetLink, keepLink, keptLinks, MAX_KEPT_LINKS } from '../src/rooms/links';
import { readRoom } from '../src/rooms/model';
import { generateName, storedName } from '../src/rooms/name';
import { MAX_RECENT, noteVisit, recentRooms } from '../src/rooms/recent';
import { forgetTraces } from '../src/rooms/traces';
import { FOLDER, ID, keyOf, refusal, stubBrowser, stubNode } from './fakeapi';

const api = new Api(FOLDER);
const room = { id: ID, name: 'maths' };
let browser: ReturnType<typeof stubBrowser>;

beforeEach(() => void (browser = stubBrowser()));
afterEach(() => vi.unstubAllGlobals());

test('a change carries the bearer and the tag, below the folder of the page', async () => {
  const requests = stubNode(() => Response.json(room, { headers: { ETag: 'W/"2"' } }));
  expect(await api.as('token').changeRoom(ID, { expires: null }, '"1"')).toMatchObject({ ...room, etag: '"2"' });
  expect(requests).toEqual([{ method: 'PATCH', path: `stored-rooms/${ID}`, bearer: 'token', etag: '"1"', body: { expires: null } }]);
});

test('a refusal has its code and its delay, and any other failure has none', async () => {
  stubNode(() => refusal(429, 'rate_limited', { 'Retry-After': '7' }));
  await expect(api.createRoom()).rejects.toMatchObject({ status: 429, code: 'rate_limited', retryAfter: 7 });
  stubNode(() => new Response('<html>'));
  await expect(api.rooms()).rejects.toMatchObject({ status: 0, code: '' });
});

test('what a node says of a room grants nothing by being malformed', () => {
  expect(readRoom({ role: 'king', access: 7, links: { guest: 'javascript:alert(1)' } })).toMatchObject({ role: 'co_host', access: 'login', links: { guest: '' } });
});

test('a host key leaves the address bar, and is found by the name of its room', () => {
  browser.visit(`maths?lang=de#key=secret&host=${keyOf('A')}`);
  expect(takeHostKey('maths')).toBe(keyOf('A'));
  expect(location.href).toBe(`${FOLDER.href}maths?lang=de#key=secret`);
  expect([hostKeyFor('maths'), hostKeyFor('school/maths')]).toEqual([keyOf('A'), '']);
  browser.visit('maths#host=nonsense');
  expect([takeHostKey('maths'), location.hash, hostKeys().length]).toEqual(['', '', 1]);
});

test('an outdated link does not cost the key that works', async () => {
  keepHostKey(room, keyOf('NEW'));
  browser.visit(`maths#host=${keyOf('OLD')}`);
  takeHostKey('maths');
  stubNode(({ bearer }) => (bearer === keyOf('NEW') ? Response.json(room) : refusal(401, 'unauthorized')));
  expect(await currentHostKey(api, 'maths')).toBe(keyOf('NEW'));
});

test('a full list drops the keys that no node has accepted', () => {
  keepHostKey(room, keyOf('REAL'));
  for (let n = 0; n <= MAX_HOST_KEYS; n++) {
    browser.visit(`other#host=${keyOf(`X${n}`)}`);
    takeHostKey('other');
  }
  expect([hostKeys().length, hostKeyFor('maths'), hostKeyFor('other')]).toEqual([MAX_HOST_KEYS, keyOf('REAL'), keyOf(`X${MAX_HOST_KEYS}`)]);
});

test.each([
  ['refused', () => refusal(401, 'unauthorized'), false],
  ['at a node that is not ready', () => refusal(503, 'unavailable'), true],
  ['at an older node', () => new Response('not found', { status: 404 }), true],
  ['without a network', () => Promise.reject(new TypeError('failed')), true],
])('a key is kept that is %s', async (_, answer, confirmed) => {
  keepHostKey(room, keyOf('A'));
  stubNode(answer);
  await openByKey(api, hostKeys()[0]!).catch(() => null);
  expect(hostKeys()).toMatchObject([{ key: keyOf('A'), confirmed }]);
});

test('a key follows its room to a new name', async () => {
  keepHostKey(room, keyOf('A'));
  stubNode(() => Response.json({ ...room, name: 'physics' }));
  await openByKey(api, hostKeys()[0]!);
  expect([hostKeyFor('maths'), hostKeyFor('physics')]).toEqual(['', keyOf('A')]);
});

test('recent rooms are few, at this site, and without secrets', () => {
  for (let n = 0; n <= MAX_RECENT; n++) noteVisit(new URL(`/room${n}`, FOLDER), '', false);
  noteVisit(new URL('/room5?jwt=secret#key=secret', FOLDER), 'Five', true);
  expect(recentRooms().map(({ path }) => path.slice(5)).join()).toBe('5,10,9,8,7,6,4,3,2,1');
  expect(localStorage.getItem('atoll.recent')).not.toContain('secret');
  noteVisit({ pathname: '//other.example/room' }, '', false);
  expect(recentRooms()[0]).toMatchObject({ path: '/room5', encrypted: true });
});

test('links to recordings are bounded, one for each, and go when they expire', () => {
  for (let n = 0; n <= MAX_KEPT_LINKS; n++) keepLink({ id: `r${n}`, token: 'old', expires: 10, title: '' }, 0);
  keepLink({ id: 'r7', token: 'new', expires: 0, title: 'Maths' }, 0);
  expect(keptLinks(9_999)).toHaveLength(MAX_KEPT_LINKS);
  expect(keptLinks(10_000)).toEqual([{ id: 'r7', token: 'new', expires: 0, title: 'Maths' }]);
  forgetLink('r7');
  expect(keptLinks()).toEqual([]);
});

test('a logout leaves only the host keys', () => {
  keepHostKey(room, keyOf('A'));
  noteVisit({ pathname: '/maths' }, '', false);
  keepLink({ id: 'r', token: 't', expires: 0, title: '' });
  localStorage.setItem('atoll.seats', '{}');
  forgetTraces();
  expect([recentRooms(), keptLinks(), localStorage.getItem('atoll.seats'), hostKeys().length]).toEqual([[], [], '', 1]);
});

test('names', () => {
  expect(generateName()).toMatch(/^[a-z]{4}-[a-z]{4}-[a-z]{4}$/);
  expect(generateName()).not.toBe(generateName());
  expect([storedName('maths%207b', {}), storedName('maths', { tenant: 'school' })]).toEqual(['maths 7b', 'school/maths']);
});
