import { expect, test, vi } from 'vitest';
import type { Meeting } from '../src/meeting/meeting';
import { LEAVE_TIMEOUT } from '../src/meeting/transfer';
import { explainBroadcast, explainCount, explainMinutes, explainRoomName } from '../src/modules/breakout';
import { readBreakoutNotice } from '../src/xmpp/breakout';
import { RequestError } from '../src/xmpp/iq';
import { admit, answer, asked, dismiss, entered, ME, notices, reconnect, reject, ROOM, say, sent, tell, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

const [ONE, TWO] = ['one.reef@breakout.meet.example', 'two.reef@breakout.meet.example'];
const event = (name: string, content: object): void => tell('breakout_rooms', { event: `features/breakout-rooms/${name}`, ...content });
const update = (jids = [ONE, TWO], more = {}): void =>
  event('update', { rooms: Object.fromEntries([ROOM, ...jids].map((jid) => [jid, { jid, name: jid.slice(0, 3), isMainRoom: jid === ROOM }])), ...more });
const steps = (): string[] => sent().map((stanza) => `${stanza.includes('unavailable') ? 'leave' : 'join'} ${/to="([^/]*)/.exec(stanza)![1]}`);

async function inOne(): Promise<Meeting> {
  const meeting = await entered();
  update();
  event('move-to-room', { roomJid: ONE });
  expect(sent()).toEqual([expect.stringContaining('<status>switch_room</status>')]);
  dismiss(ROOM);
  expect([steps(), asked(`room="${ONE}"`).length]).toEqual([[`join ${ONE}`], 1]);
  admit('participant', ONE);
  expect([meeting.state.phase.value, notices(meeting)]).toEqual(['joined', ['You were moved to one.']]);
  return meeting;
}

test('each room has its own chat, and a room that does not confirm the departure is left anyway', async () => {
  const { state, modules } = await inOne();
  say(`<message from="${ONE}/bbbbbbbb" type="groupchat"><body>among us</body></message>`);
  modules.breakout.join(ROOM);
  vi.advanceTimersByTime(LEAVE_TIMEOUT);
  admit();
  expect([steps(), state.chat.value]).toEqual([[`leave ${ONE}`, `join ${ROOM}`], []]);
  modules.breakout.join(ONE);
  dismiss(ROOM);
  expect(state.chat.value.map(({ body }) => body)).toEqual(['among us']);
});

test('a move that arrives during another one follows it', async () => {
  const { state } = await inOne();
  event('move-to-room', { roomJid: TWO });
  dismiss(ONE);
  event('move-to-room', { roomJid: ROOM });
  admit('participant', TWO);
  dismiss(TWO);
  admit();
  expect([steps(), state.phase.value]).toEqual([[`leave ${ONE}`, `join ${TWO}`, `leave ${TWO}`, `join ${ROOM}`], 'joined']);
});

test('a room that refuses us, or is removed, leads back to the main room', async () => {
  const meeting = await inOne();
  dismiss(ONE, `<destroy jid="${ROOM}"/>`);
  admit();
  meeting.modules.breakout.join(TWO);
  dismiss(ROOM);
  reject(TWO, 'not-allowed');
  expect(steps()).toEqual([`join ${ROOM}`, `leave ${ROOM}`, `join ${TWO}`, `join ${ROOM}`]);
  expect(notices(meeting)).toContain('That breakout room is not available.');
});

test('the end of the meeting during a change of rooms is final', async () => {
  const { state, modules } = await inOne();
  modules.breakout.join(ROOM);
  dismiss(ONE, '<destroy/>');
  vi.advanceTimersByTime(LEAVE_TIMEOUT);
  expect([state.phase.value, steps()]).toEqual(['ended', [`leave ${ONE}`]]);
});

test.each([
  [[ONE], [`join ${ROOM}`, `leave ${ROOM}`]],
  [[TWO], [`join ${ROOM}`]],
])('a new stream joins the main room with the latest ticket, and returns to a room that is listed in %j', async (listed, expected) => {
  await inOne();
  say(`<message from="${ROOM}"><ticket xmlns="urn:atoll:ticket">fresh</ticket></message>`);
  await reconnect();
  update(listed);
  admit();
  const stanzas = sent();
  expect(stanzas[0]).toContain('>fresh<');
  expect(stanzas.map((stanza) => `${stanza.includes('unavailable') ? 'leave' : 'join'} ${ROOM}`)).toEqual(expected);
});

test('a reload returns to the breakout room, but leaving forgets it', async () => {
  (await inOne()).leaveAtOnce();
  const reloaded = await entered();
  update();
  dismiss(ROOM);
  admit('participant', ONE);
  expect(steps()).toEqual([`leave ${ROOM}`, `join ${ONE}`]);
  const left = reloaded.leave();
  dismiss(ONE);
  await left;
  await entered();
  update();
  expect(steps()).toEqual([]);
});

test('only the component can move us', async () => {
  await entered();
  for (const from of [`${ROOM}/bbbbbbbb`, 'polls.meet.example', 'breakout_rooms.meet.example/x', '']) tell('breakout_rooms', { event: 'features/breakout-rooms/move-to-room', roomJid: ONE }, from);
  expect(sent()).toEqual([]);
});

test('a message to all rooms makes one notice, and names its sender in the chat', async () => {
  const meeting = await inOne();
  meeting.notices.dismiss('breakout');
  event('broadcast', { text: 'Two minutes', senderName: 'Bob' });
  say(`<message from="${ONE}/bbbbbbbb" type="groupchat"><body>Two minutes</body><display-name xmlns="http://jitsi.org/protocol/display-name">Bob</display-name></message>`);
  expect([notices(meeting), meeting.state.chat.value[0]!.name]).toEqual([['Bob to all rooms: Two minutes'], 'Bob']);
});

test('people in a breakout room are warned a minute before the timer ends', async () => {
  const meeting = await inOne();
  update([ONE], { remainingMs: 300_000 });
  vi.advanceTimersByTime(239_000);
  expect(notices(meeting)).toEqual([]);
  vi.advanceTimersByTime(1_000);
  expect(notices(meeting)).toEqual(['Everybody returns to the main room in one minute.']);
});

test('new rooms continue the numbering, and stop at the limit', async () => {
  const meeting = await entered('moderator');
  update([ONE], { roomCounter: 4 });
  const created = meeting.modules.breakout.create(3);
  await answer('subject="Room 5"');
  await answer('subject="Room 6"', new RequestError('resource-constraint'));
  expect([await created, asked('subject='), notices(meeting)]).toEqual([false, [], ['A meeting can have at most 50 breakout rooms.']]);
});

test('input beyond a limit is explained', () => {
  expect([explainCount('48', 2), explainMinutes('1440'), explainRoomName('🐠'.repeat(100)), explainBroadcast('x'.repeat(1_000))]).toEqual(['', '', '', '']);
  expect(explainCount('49', 2)).toContain('at most 50');
  for (const typed of ['0', '-1', '1.5', '1e1', 'ten', '1441']) expect(explainMinutes(typed)).toContain('1 to 1440');
  expect(explainRoomName('x'.repeat(101))).toContain('at most 100');
  expect(explainBroadcast('x'.repeat(1_001))).toContain('at most 1000');
});

test('a malformed list yields what is usable', () => {
  const rooms = { a: null, b: { jid: 7 }, c: { jid: `${ONE}/nick` }, d: { jid: ONE, name: {}, participants: { [`${ONE}/${ME}`]: 5, '': {} } } };
  expect(readBreakoutNotice({ event: 'features/breakout-rooms/update', rooms, remainingMs: '9', roomCounter: -1 })).toEqual({
    event: 'update',
    rooms: [{ jid: ONE, name: '', number: 0, main: false, occupants: [{ id: ME, jid: '', name: '', moderator: false }] }],
    created: 0,
    remaining: 0,
  });
});
