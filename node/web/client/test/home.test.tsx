import { renderToString } from 'preact-render-to-string';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { meetingOf } from '../src/home/addresses';
import { CoHostNotes } from '../src/home/cohostnotes';
import { Room } from '../src/home/roompage';
import { HomeState } from '../src/home/state';
import { RecordingFiles } from '../src/playback/api';
import { Viewing } from '../src/playback/viewing';
import { Account } from '../src/rooms/account';
import { Api } from '../src/rooms/api';
import { changeOf, fieldsOf } from '../src/rooms/draft';
import { hostKeys, keepHostKey } from '../src/rooms/hostkeys';
import { MAX_REQUESTS } from '../src/rooms/listing';
import { createRoom, myRooms, openRoom, replaceKeys } from '../src/rooms/mine';
import { readRoom } from '../src/rooms/model';
import { followLoginHop, logInAt, takeWayBack, type Login } from '../src/rooms/openid';
import { noteVisit, recentRooms } from '../src/rooms/recent';
import { remember, remembered } from '../src/settings/storage';
import { FOLDER, ID, keyOf, refusal, stubBrowser, stubNode } from './fakeapi';

const guest = new Api(FOLDER);
const jwt = (claims: object): string => `e30.${btoa(JSON.stringify(claims))}.signature`;
const SESSION = jwt({ iss: 'atoll', person: {} });
const ANN = { name: 'Ann', handle: 'ann' };
const LOGIN: Login = { passwords: true, openid: [{ name: 'School', url: `${FOLDER.href}api/v1/login/school` }], folder: FOLDER, landing: FOLDER.href };
const room = (more = {}) => ({ id: ID, name: 'maths', role: 'owner', access: 'lobby', keys: { host: keyOf('A') }, links: { guest: `${FOLDER.href}maths` }, ...more });
const idOf = (n: number): string => String(n).padStart(24, '0');
let browser: ReturnType<typeof stubBrowser>;

beforeEach(() => {
  browser = stubBrowser();
  const window = { config: {}, parent: {} };
  vi.stubGlobal('window', Object.assign(window, { parent: window }));
  vi.stubGlobal('document', { querySelector: () => ({ src: `${FOLDER.href}config.js` }) });
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});

describe('the login', () => {
  test.each([
    [SESSION, true, SESSION],
    [SESSION, false, ''],
    [jwt({ iss: 'school' }), true, ''],
  ])('outlasts the tab only if it began here and the token is the node’s own', async (token, begunHere, kept) => {
    stubNode(() => Response.json({ user: ANN }));
    const account = new Account(guest, token, begunHere);
    await account.check();
    expect([account.user.value, account.api.value.bearer, remembered('session')]).toEqual([ANN, token, kept]);
  });

  test.each([[401, ''], [503, SESSION]])('after status %i', async (status, kept) => {
    remember('session', SESSION);
    stubNode(() => refusal(status, 'some_code'));
    const account = new Account(guest, '');
    await account.check();
    expect([account.api.value.bearer, remembered('session')]).toEqual([kept, kept]);
  });

  test('survives a link with a bad token', async () => {
    remember('session', SESSION);
    stubNode(({ bearer }) => (bearer === SESSION ? Response.json({ user: ANN }) : refusal(401, 'unauthorized')));
    const account = new Account(guest, jwt({ iss: 'atoll', person: 'forged' }));
    await account.check();
    expect([account.user.value, remembered('session'), account.problem.value]).toEqual([ANN, SESSION, 'The login in this link is not valid.']);
  });

  test.each([[204, false], [503, true]])('ends in this browser after status %i, and a failure is told', async (status, told) => {
    remember('session', SESSION);
    noteVisit({ pathname: '/maths' }, '', false);
    const requests = stubNode(() => new Response(null, { status }));
    const account = new Account(guest, '');
    await account.logOut();
    expect(requests).toMatchObject([{ method: 'DELETE', path: 'session', bearer: SESSION }]);
    expect([account.user.value, remembered('session'), recentRooms(), account.problem.value !== '']).toEqual([null, '', [], told]);
  });

  test('at a provider leads back to the recording, whose token stays in the tab', () => {
    const went: string[] = [];
    const visit = (address: string): void => {
      browser.visit(address);
      Object.assign(location, { assign: (url: string) => went.push(url), replace: (url: string) => went.push(url) });
    };
    visit('https://node1.meet.example/static/recording.html#secret');
    logInAt({ ...LOGIN, folder: new URL('https://node1.meet.example/') }, 0);
    visit(went[0]!);
    expect(followLoginHop(LOGIN)).toBe(true);
    expect(went).toEqual([`${FOLDER.href}static/recording.html?login=0#secret`, `${FOLDER.href}api/v1/login/school?home=1`]);
    expect([takeWayBack(FOLDER), takeWayBack(FOLDER)]).toEqual([`${FOLDER.href}static/recording.html#secret`, '']);
  });
});

describe('my rooms', () => {
  test('are those of the login and of the keys, each once, page by page', async () => {
    for (let n = 1; n <= MAX_REQUESTS; n++) keepHostKey({ id: idOf(n), name: `r${n}` }, keyOf('K', idOf(n)));
    stubNode(({ path, bearer }) => {
      if (bearer !== 'ann') return Response.json(room({ id: path.slice(-24), role: 'co_host' }));
      return Response.json(path.includes('after=x') ? { rooms: [room({ id: idOf(98) })] } : { rooms: [room({ id: idOf(99) }), room({ id: idOf(20) })], next: 'x' });
    });
    const rooms = myRooms(guest.as('ann'), () => undefined);
    await rooms.load();
    expect([rooms.state.value, rooms.all.value.length]).toEqual(['partial', MAX_REQUESTS]);
    expect([0, 20, 50].map((n) => rooms.lacks(idOf(n)))).toEqual([false, false, true]);
    await rooms.load();
    expect([rooms.state.value, rooms.all.value.length]).toEqual(['complete', MAX_REQUESTS + 2]);
    expect(rooms.lacks(idOf(0))).toBe(true);
    expect(rooms.all.value.slice(0, 4).map(({ item, api }) => [Number(item.id), api.bearer])).toEqual([[99, 'ann'], [98, 'ann'], [20, 'ann'], [19, keyOf('K', idOf(19))]]);
  });

  test('show what has loaded, and ask again for the rest', async () => {
    keepHostKey(room(), keyOf('A'));
    let up = false;
    stubNode(({ bearer }) => (bearer === '' ? Response.json({ rooms: [room({ id: idOf(1) })] }) : up ? Response.json(room()) : refusal(503, 'unavailable')));
    const rooms = myRooms(guest, () => undefined);
    await rooms.load();
    expect([rooms.state.value, rooms.all.value.length]).toEqual(['failed', 1]);
    up = true;
    await rooms.load();
    expect([rooms.state.value, rooms.all.value.length]).toEqual(['complete', 2]);
  });

  test('keep a key only where it is the ownership, and only the newest', async () => {
    stubNode(({ bearer, path }) => Response.json(room(bearer === 'ann' ? { owner: 'account:ann' } : path.endsWith('revoke') ? { keys: { host: keyOf('B') } } : {})));
    expect([(await createRoom(guest.as('ann'), '')).api.bearer, hostKeys()]).toEqual(['ann', []]);
    const replaced = await replaceKeys(await createRoom(guest, ''), ['host']);
    expect([replaced.api.bearer, hostKeys().map(({ key }) => key)]).toEqual([keyOf('B'), [keyOf('B')]]);
  });

  test('open as the owner for one who also holds the host link', async () => {
    keepHostKey(room(), keyOf('A'));
    stubNode(({ bearer }) => Response.json(room({ role: bearer === 'ann' ? 'owner' : 'co_host' })));
    expect([(await openRoom(guest.as('ann'), ID))?.item.role, (await openRoom(guest, ID))?.item.role]).toEqual(['owner', 'co_host']);
  });

  test('start at this origin, with the key only if the browser does not have it', () => {
    const held = { item: readRoom(room({ name: 'school/a b?' })), api: guest.as(keyOf('A')) };
    expect(meetingOf(held)).toBe(`${FOLDER.href}school/a%20b%3f#host=${keyOf('A')}`);
    keepHostKey(held.item, keyOf('A'));
    expect(meetingOf(held)).toBe(`${FOLDER.href}school/a%20b%3f`);
  });
});

describe('a room’s page', () => {
  const page = (more: object): string => renderToString(<Room home={new HomeState(new Account(guest, ''), LOGIN)} held={{ item: readRoom(room(more)), api: guest }} onChange={() => undefined} />);

  test('sends only what was edited, and expires at the end of the local day', () => {
    vi.stubEnv('TZ', 'Europe/Berlin');
    const stored = readRoom(room({ title: 'Maths', controls: { restrict_chat: true }, expires: '2027-03-28T22:00:00Z' }));
    expect([fieldsOf(stored).lastDay, changeOf(stored, { title: 'Maths' })]).toEqual(['2027-03-28', {}]);
    expect(changeOf(stored, { coHosts: 'Ray, Bob <bob@example.org>; cy\n eve\n\n', lastDay: '2027-03-27' })).toEqual({ co_hosts: ['Ray, Bob <bob@example.org>; cy', 'eve'], expires: '2027-03-27T23:00:00.000Z' });
    expect(changeOf(stored, { lastDay: '', moderate_audio: true })).toEqual({ expires: null, controls: { ...stored.controls, moderate_audio: true } });
  });

  test('tells only the owner which co-hosts are in doubt', () => {
    const bob = { handle: 'bob', doubt: 'ambiguous', others: ['account:bob', 'directory:bob'] };
    const named = { co_hosts: ['bob', 'eve'], co_host_details: [bob, { handle: 'eve', key: 'account:eve' }] };
    expect(page(named)).toMatch(/Check the co-hosts.*is ambiguous.*account:bob, directory:bob/s);
    expect(page(named).match(/co-host-doubt/g)).toHaveLength(1);
    expect(page({ ...named, role: 'co_host' })).not.toMatch(/Check the co-hosts|co-host-doubt/);
  });

  test('says beforehand that removing a co-host replaces keys', () => {
    const stored = readRoom(room({ co_hosts: ['bob'] }));
    expect(renderToString(<CoHostNotes room={stored} edited={['eve']} />)).toContain('co-host-removal');
    expect(renderToString(<CoHostNotes room={stored} edited={['eve', 'bob']} />)).not.toContain('co-host-removal');
  });

  test('has titles as text', () => {
    expect(page({ title: '<img src=x>' })).not.toContain('<img');
  });

  test('lets a co-host change nothing', () => {
    expect(page({})).toMatch(/replace-guest.*room-save.*room-delete/);
    expect(page({ role: 'co_host' })).toMatch(/guest-link.*<fieldset[^>]* disabled/);
    expect(page({ role: 'co_host' })).not.toMatch(/replace-guest|room-save|room-delete/);
  });

  test('of a displaced room offers a new name, and no link to the other room', () => {
    expect(page({ state: 'displaced' })).toMatch(/room-new-name.*room-recordings/);
    expect(page({ state: 'displaced' })).not.toMatch(/guest-link|start-meeting/);
  });
});

test('a recording that needs a login plays after one, by a token of its own', async () => {
  stubNode(({ path, bearer }) => {
    if (path === 'session') return Response.json({ token: SESSION, user: ANN });
    if (path === 'recordings/shared/session' && bearer === SESSION) return Response.json({ token: 'own' });
    return path === 'recordings/own/info.json' ? Response.json({ state: 'ready' }) : refusal(401, 'unauthorized');
  });
  remember('session', 'expired');
  const viewing = new Viewing(new RecordingFiles(FOLDER, '#shared'), new Account(guest, ''));
  await viewing.open();
  expect([viewing.found.value, viewing.problem.value]).toEqual(['login', '']);
  await viewing.account.logIn('ann', 'password');
  await viewing.open();
  expect([typeof viewing.found.value, viewing.files.token, viewing.shared]).toEqual(['object', 'own', false]);
});
