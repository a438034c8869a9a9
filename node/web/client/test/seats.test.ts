import { beforeEach, expect, test, vi } from 'vitest';
import { Meeting } from '../src/meeting/meeting';
import { keepSeat, MAX_SEATS, SEAT_LIFETIME, seatIn } from '../src/meeting/seats';
import { readConfig } from '../src/settings/config';
import { remember, remembered } from '../src/settings/storage';
import { stubBrowser, stubNode } from './fakeapi';
import { PAGE } from './meeting';
import { admit, answer, dismiss, ME, reconnect, ROOM, say, sent, stream, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();
beforeEach(() => {
  stubBrowser();
  const top = {};
  vi.stubGlobal('window', Object.assign(top, { parent: top }));
});

const jwt = (user: object, iat = 1, iss = 'atoll'): string => `x.${btoa(JSON.stringify({ iss, iat, person: {}, context: { user } }))}.z`;
const [ANN, BOB] = [jwt({ id: 'ann' }), jwt({ id: 'bob' })];
const give = (seat: string): void => say(`<message from="${ROOM}"><ticket xmlns="urn:atoll:ticket" seat="${seat}">ticket of ${seat}</ticket></message>`);
const closeTab = (): void => sessionStorage.removeItem('atoll.ticket');

/** Returns the seat and the ticket of the latest join. */
function presented(): string[] {
  const [, seat = '', ticket = ''] = /<ticket xmlns="urn:atoll:ticket"(?: seat="(.*?)")?(?:\/>|>(.*?)<)/.exec(sent().findLast((stanza) => stanza.includes('<ticket'))!)!;
  return [seat, ticket];
}

function join(token = '', room = 'reef'): Meeting {
  const meeting = new Meeting(readConfig(undefined, new Map(), PAGE), room, token);
  vi.spyOn(meeting.local.devices, 'start').mockResolvedValue();
  meeting.join('Ann');
  stream().events.online(`${ME}-1@meet.example/r`);
  return meeting;
}

function seated(seat: string, token = ''): Meeting {
  const meeting = join(token);
  admit();
  give(seat);
  return meeting;
}

function comesWith(token = '', room = 'reef'): string[] {
  join(token, room);
  return presented();
}

test('the seat outlasts leaving, without the ticket, and is for its room alone', () => {
  const meeting = seated('S');
  expect(comesWith()).toEqual(['S', 'ticket of S']);
  void meeting.leave();
  expect([comesWith(), comesWith('', 'lagoon')]).toEqual([['S', ''], ['', '']]);
});

test.each(['307', '301'])('status %s takes the seat away', (code) => {
  seated('S');
  dismiss(ROOM, `<item role="none"><actor nick="bbbbbbbb"/></item><status code="${code}"/>`);
  expect(comesWith()).toEqual(['', '']);
});

test("a site's users stay apart, also in one tab, and each keeps the seat with a new token", () => {
  seated('A', ANN);
  for (const other of [BOB, '', jwt({ id: 'ann' }, 1, 'club')]) expect(comesWith(other)).toEqual(['', '']);
  seated('B', BOB);
  expect([comesWith(jwt({ id: 'ann', name: 'Ann' }, 2)), comesWith(BOB)]).toEqual([['A', ''], ['B', 'ticket of B']]);
});

test('tokens that name nobody are different people', () => {
  seated('A', jwt({}, 1));
  expect([comesWith(jwt({}, 2)), comesWith(jwt({}, 1))[0]]).toEqual([['', ''], 'A']);
});

test('a guest who logs in keeps the seat, and leaves it to nobody else', () => {
  seated('S');
  closeTab();
  expect(comesWith(ANN)[0]).toBe('S');
  seated('S', ANN);
  closeTab();
  expect([comesWith()[0], comesWith(BOB)[0], comesWith(ANN)[0]]).toEqual(['', '', 'S']);
});

test("a frame's user does not take the seat of a guest in another frame", () => {
  vi.stubGlobal('window', { parent: {} });
  seated('S');
  expect(comesWith(ANN)).toEqual(['', '']);
});

test('after a logout the page keeps its place, and the browser has nothing of it', async () => {
  remember('session', ANN);
  const meeting = seated('S');
  const requests = stubNode(() => new Response());
  const done = meeting.person.logOut();
  expect([remembered('session'), remembered('seats')]).toEqual(['', '']);
  await answer('<logout');
  await done;
  give('S2');
  await reconnect();
  expect([presented(), comesWith(), requests]).toEqual([['', 'ticket of S2'], ['', ''], []]);
});

test('a logout does not wait for a stream that is down, and ends a login that a token has hidden', async () => {
  remember('session', BOB);
  const meeting = seated('S', ANN);
  const requests = stubNode(() => new Response());
  stream().events.offline();
  await meeting.person.logOut();
  expect(requests.map(({ method, path, bearer }) => [method, path.split('/').at(-1), bearer])).toEqual([['DELETE', 'session', BOB], ['DELETE', 'session', ANN]]);
});

test.each([
  [200, false],
  [401, false],
  [503, true],
])('a logout that gets status %i is reported as failed: %s', async (status, told) => {
  const meeting = seated('S', ANN);
  stubNode(() => Response.json({ error: { code: 'any' } }, { status }));
  stream().events.offline();
  await meeting.person.logOut();
  expect(meeting.notices.shown.value.some(({ text }) => text.includes('could not end the session'))).toBe(told);
});

test('seats are bounded, expire, and survive what others have stored', () => {
  remember('seats', '[null, 7, {"room": 1}]');
  for (let n = 0; n <= MAX_SEATS; n++) keepSeat({ room: `r${n}`, holder: '', token: 't' }, [], 1_000);
  expect([seatIn('r0', [''], 1_000), seatIn('r1', [''], SEAT_LIFETIME), seatIn('r1', [''], 1_000 + SEAT_LIFETIME)]).toEqual(['', 't', '']);
});
