import { renderToString } from 'preact-render-to-string';
import { beforeEach, expect, test, vi } from 'vitest';
import { Meeting } from '../src/meeting/meeting';
import { OWNER_DELAY, rememberVisit } from '../src/meeting/visit';
import { hostKeyFor, keepHostKey } from '../src/rooms/hostkeys';
import { repairedHostLink, takeLinkedHostKey } from '../src/rooms/hostlink';
import { keptLinks } from '../src/rooms/links';
import { readRoom } from '../src/rooms/model';
import { recentRooms } from '../src/rooms/recent';
import { splitSecret } from '../src/settings/address';
import { readConfig } from '../src/settings/config';
import { followLoginLink, loginLink } from '../src/settings/login';
import { remember } from '../src/settings/storage';
import { BroadcastDialog } from '../src/ui/broadcast';
import { KeptRoom } from '../src/ui/keeproom';
import { leavesRunning } from '../src/ui/running';
import { Waiting } from '../src/ui/waiting';
import { RequestError } from '../src/xmpp/iq';
import { ID, keyOf, refusal, stubBrowser, stubNode, type Asked } from './fakeapi';
import { PAGE } from './meeting';
import { admit, answer, asked, dismiss, entered, load, ME, online, presence, reconnect, reject, ROOM, say, sent, tell, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();
let browser: ReturnType<typeof stubBrowser>;
beforeEach(() => {
  browser = stubBrowser();
  browser.visit('/reef');
});

const [KEY, OLD] = [keyOf('NEW'), keyOf('OLD')];
const STORED = { id: ID, name: 'reef', title: 'Reef Survey', role: 'owner', state: 'active', keys: { host: KEY }, links: { guest: 'https://meet.example/reef', host: `https://meet.example/reef#host=${KEY}` } };

/** A node whose room has the host key KEY. */
function node(room: object = STORED): Asked[] {
  return stubNode(({ path, method, bearer }) => {
    if (path.includes('invitation')) return Response.json({ stored: true, title: 'Reef Survey', access: 'lobby' });
    return bearer === KEY || method === 'POST' ? Response.json(room) : refusal(401, 'unauthorized');
  });
}

async function byLink(key: string): Promise<Meeting> {
  browser.visit(`/reef#a=1&host=${key}`);
  const meeting = new Meeting(readConfig(undefined, new Map(), PAGE), 'reef', '', null, { name: 'reef', hostKey: takeLinkedHostKey(undefined) });
  vi.spyOn(meeting.local.devices, 'start').mockResolvedValue();
  meeting.join('Ann');
  await online();
  return meeting;
}

const keys = (): string[] => sent().flatMap((stanza) => /<host xmlns="urn:atoll:room">(.*?)</.exec(stanza)?.[1] ?? []);

test("a link's key leaves the address, and is in every join, also after the way back from a login", async () => {
  await byLink(KEY);
  expect([location.href, keys()]).toEqual(['https://meet.example/reef#a=1', [KEY]]);
  admit('moderator');
  await reconnect();
  expect(keys()).toEqual([KEY]);
  load();
  await online();
  expect(keys()).toEqual([KEY]);
});

test('a login that ends at another origin takes the key there first', () => {
  const settings = { inviteUrl: 'https://meet.example', login: { openid: [{ name: 'School', url: '/api/v1/login/school' }] } };
  const page = new URL('https://n1.meet.example/reef');
  browser.visit(loginLink(page, new URL('/', page), readConfig(settings, new Map(), page), null, 0, KEY));
  const hostKey = takeLinkedHostKey(settings);
  const replace = vi.fn();
  vi.stubGlobal('history', { replaceState: () => undefined });
  Object.assign(location, { replace });
  expect([followLoginLink(settings, null), followLoginLink(settings, null, hostKey), hostKeyFor('reef')]).toEqual([false, true, KEY]);
  expect(replace.mock.calls).toEqual([['https://meet.example/api/v1/login/school?room=reef']]);
});

test('a guest sees the title, and waits without a login form', async () => {
  node();
  const meeting = load();
  await online();
  reject(ROOM, 'not-allowed', '<room-does-not-exist xmlns="http://jitsi.org/jitmeet"/><text xmlns="urn:ietf:params:xml:ns:xmpp-stanzas">the host is not here yet</text>');
  await meeting.stored.look();
  const screen = renderToString(<Waiting meeting={meeting} title={meeting.title.value} />);
  expect(screen).toMatch(/Reef Survey.*Waiting for the host.*host-link-hint/);
  expect(screen).not.toMatch(/log-in|host-link-problem/);
  meeting.stored.follow(KEY);
  expect(keys()).toEqual([KEY]);
});

test('the holder of a revoked link is told, but not because the node is silent', async () => {
  const { stored, state } = await byLink(OLD);
  stubNode(() => new Response('', { status: 502 }));
  await stored.look();
  expect(stored.problem.value).toBe('');
  node();
  await stored.look();
  expect(stored.problem.value).toContain('no longer valid');
  admit('moderator');
  dismiss(ROOM, '<item role="none"><reason>the host link was replaced</reason></item><status code="307"/>');
  expect(state.ending.value).toContain('The host link was replaced. Ask');
});

test('an outdated link does not hide the key that the browser has', async () => {
  keepHostKey(STORED, KEY);
  node();
  const { stored } = await byLink(OLD);
  await stored.look();
  expect([keys(), stored.problem.value]).toEqual([[OLD, KEY], '']);
});

test.each([['', KEY], ['account:ann', '']])('a meeting is kept with its rules, and the key of owner %j is presented', async (owner, remembered) => {
  const meeting = await entered('moderator');
  say(`<message from="${ROOM}"><ticket xmlns="urn:atoll:ticket">T</ticket></message>`);
  tell('room_metadata', { metadata: { startMuted: { video: true }, permissions: { pollCreationRestricted: true } } });
  meeting.modules.avModeration.moderated.value = ['desktop'];
  meeting.modules.lobby.jid.value = 'reef@lobby.meet.example';
  const requests = node({ ...STORED, owner });
  await meeting.stored.keep({ title: 'Reef Survey', ...meeting.modules.rules() });
  const { controls, ...rest } = requests[0]!.body as { controls: Record<string, boolean> };
  expect(rest).toEqual({ name: 'reef', ticket: 'T', title: 'Reef Survey', access: 'lobby' });
  expect(Object.keys(controls).filter((name) => controls[name])).toEqual(['start_video_muted', 'moderate_screen', 'restrict_polls']);
  expect([keys(), hostKeyFor('reef'), meeting.stored.offer.value]).toEqual([[KEY], remembered, 'settings']);
  meeting.stored.loggedOut();
  expect(meeting.stored.hostKey).toBe(remembered);
});

test("the links of an encrypted meeting's room have its secret", () => {
  const meeting = Object.assign(load(), { encryption: { secret: 'SECRET' } });
  const dialog = renderToString(<KeptRoom meeting={meeting} room={readRoom(STORED)} onClose={() => undefined} />);
  expect([...dialog.matchAll(/value="(.*?)"/g)].map(([, link]) => link)).toEqual(['https://meet.example/reef#key=SECRET', `https://meet.example/reef#key=SECRET&amp;host=${KEY}`]);
});

test('only those who may are offered to keep a room, or its settings', async () => {
  const { stored } = await byLink(KEY);
  const offers = [];
  for (const [id, body] of [['', { may_create: true }], ['', { may_create: false }], [ID, STORED], [ID, { ...STORED, role: 'co_host' }]] as const) {
    stubNode(() => Response.json(body));
    await stored.findOffer(id);
    offers.push(stored.offer.value);
  }
  expect(offers).toEqual(['keep', '', 'settings', '']);
});

test('a recording is ours by the login or by the key, and a silent node decides nothing', async () => {
  const requests = node();
  expect([await load().stored.owns('r'), requests]).toEqual([false, []]);
  remember('session', 'expired');
  expect(await load().stored.owns('r')).toBe(false);
  const { stored } = await byLink(KEY);
  expect(await stored.owns('r')).toBe(true);
  stubNode(() => refusal(503, 'unavailable'));
  await expect(stored.owns('r')).rejects.toThrow();
});

test('the start page learns of a visit and its recordings', async () => {
  const meeting = load();
  const stop = rememberVisit(meeting);
  await online();
  expect(recentRooms()).toEqual([]);
  admit('moderator');
  say(`<message from="${ROOM}" type="groupchat"><subject>Reef Survey</subject></message>`);
  tell('system_chat_message', { recording: { id: 'r', token: 't', expires: 0 } }, ROOM);
  void meeting.leave();
  stop();
  expect([recentRooms(), keptLinks()]).toMatchObject([[{ path: '/reef', title: 'Reef Survey' }], [{ id: 'r', token: 't', title: 'Reef Survey' }]]);
});

test('the broadcast dialog says how long each key lasts, and which a stand-in does not get', async () => {
  const meeting = await entered('moderator');
  const dialog = (status: object): string => {
    tell('broadcast', status);
    return renderToString(<BroadcastDialog meeting={meeting} onClose={() => undefined} />);
  };
  expect(dialog({ streamKey: 'S', viewerKey: 'V', lasting: ['viewerKey'] })).toMatch(/watch-validity">Also valid.*stream-key-validity">Valid in this meeting only/);
  const withheld = dialog({ streamKey: '', viewerKey: '', withheld: true });
  expect(withheld).toMatch(/watch-withheld.*replace-viewer-key.*stream-key-withheld.*replace-stream-key/);
  expect(withheld).not.toContain('#viewer=');
  expect(dialog({ streamKey: '', viewerKey: 'V', withheld: true })).toMatch(/#viewer=V.*stream-key-withheld/);
});

test('only a moderator leaves something running, and learns if any of it does not stop', async () => {
  const meeting = await entered('moderator');
  expect(leavesRunning(meeting)).toBe(false);
  for (const output of ['recording_mode="file"', 'broadcast="true"']) {
    presence(`${ROOM}/focus`, '', '', `<jibri-recording-status status="on" session_id="1" initiator="${ROOM}/${ME}" ${output}/>`);
  }
  expect(leavesRunning(meeting)).toBe(true);
  const stopped = meeting.modules.stopOutputs();
  expect(asked('action="stop"')).toHaveLength(2);
  await answer('<broadcast');
  await answer('<jibri', new RequestError('timeout'));
  expect(await stopped).toBe(false);
  admit('participant');
  expect(leavesRunning(meeting)).toBe(false);
});

test.each([[true, 0], [false, 1]])('the browser keeps the link to a recording unless it is owned (%s)', async (owned, kept) => {
  const meeting = await entered('moderator');
  vi.spyOn(meeting.stored, 'owns').mockResolvedValue(owned);
  const stop = rememberVisit(meeting);
  tell('system_chat_message', { recording: { id: 'r', token: 't', expires: 0 } }, ROOM);
  await vi.advanceTimersByTimeAsync(OWNER_DELAY);
  stop();
  expect(keptLinks()).toHaveLength(kept);
});

test('a host key becomes no part of a name', () => {
  const repaired = ['/a/reef%23host=', '/a/reef%23HOST%3d', '/a/reef%23hosts'].map((path) => repairedHostLink(new URL(`https://meet.example${path}${KEY}?lang=de`)));
  expect(repaired).toEqual([`https://meet.example/a/reef?lang=de#host=${KEY}`, `https://meet.example/a/reef?lang=de#host=${KEY}`, '']);
  expect(splitSecret(`reef#host=${KEY}`)).toEqual(['reef', `#host=${KEY}`]);
});
