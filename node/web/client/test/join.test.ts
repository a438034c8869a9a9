import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { JoinFlow, HOST_POLL_INTERVAL } from '../src/meeting/join';
import { Person } from '../src/meeting/person';
import { State } from '../src/state/state';
import { readConfig } from '../src/settings/config';
import { RequestError } from '../src/xmpp/iq';
import { readPresence } from '../src/xmpp/muc';
import { attribute, child } from '../src/xmpp/xml';
import { parseXml } from './xml';

const STANZAS = 'urn:ietf:params:xml:ns:xmpp-stanzas';
const FOCUS = 'http://jitsi.org/protocol/focus';
const refusal = (condition: string, text: string, more = '') =>
  parseXml(`<iq xmlns="jabber:client" type="error"><error type="auth"><${condition} xmlns="${STANZAS}"/><text xmlns="${STANZAS}">${text}</text>${more}</error></iq>`);
const ready = (more = '') => parseXml(`<iq xmlns="jabber:client" type="result"><conference xmlns="${FOCUS}" ready="true" ${more}/></iq>`);
const shut = (what: string, text: string) =>
  readPresence(
    parseXml(
      `<presence xmlns="jabber:client" type="error"><error type="cancel"><not-allowed xmlns="${STANZAS}"/><text xmlns="${STANZAS}">${text}</text>` +
        `<${what} xmlns="http://jitsi.org/jitmeet"/></error></presence>`,
    ),
  );

let asked: { session: string; answer: (iq: Element) => void }[];
let joins: number;
let inside: boolean;
let state: State;
let person: Person;
let flow: JoinFlow;
let stored: Map<string, string>;
const closed = vi.fn();
const failed = vi.fn();
const settled = () => vi.advanceTimersByTimeAsync(0);
const request = (iq: Element): Promise<Element> =>
  new Promise((resolve, reject) => {
    const session = attribute(child(iq, 'conference', FOCUS) ?? child(iq, 'logout', FOCUS)!, 'session-id');
    const answer = (reply: Element): void => (attribute(reply, 'type') === 'error' ? reject(new RequestError(child(reply, 'error')!.firstChild!.nodeName, reply)) : resolve(reply));
    asked.push({ session, answer });
  });

beforeEach(() => {
  vi.useFakeTimers();
  stored = new Map([['atoll.session', 'pass']]);
  vi.stubGlobal('localStorage', { getItem: (key: string) => stored.get(key) ?? null, setItem: (key: string, value: string) => stored.set(key, value) });
  closed.mockClear();
  failed.mockClear();
  asked = [];
  joins = 0;
  inside = false;
  state = new State();
  state.advance('join');
  const config = readConfig(undefined, new Map(), new URL('https://meet.example/reef'));
  person = new Person(config, 'reef@conference.meet.example', '', { request, changed: () => void flow.enter() });
  flow = new JoinFlow(state, person, { request, join: () => joins++, inside: () => inside, lobby: () => undefined, closed, failed });
});
afterEach(() => {
  flow.stop();
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test('asks for the room and enters it in one go, by the log-in that the browser remembers', async () => {
  void flow.enter();
  expect([asked.length, joins]).toEqual([1, 1]);
  expect(asked[0]!.session).toBe('pass');
  asked[0]!.answer(ready('identity="Ann" session-id="new pass"'));
  await settled();
  expect([person.name.value, stored.get('atoll.session')]).toEqual(['Ann', 'new pass']);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([asked.length, joins]).toEqual([1, 1]);
});

test('waits for the host, whether focus or room rejects first, and retries both every few seconds', async () => {
  void flow.enter();
  flow.refused(shut('room-does-not-exist', 'the host is not here yet'));
  expect([state.phase.value, state.waiting.value.code]).toEqual(['waiting', 'no_host']);
  asked[0]!.answer(refusal('not-authorized', 'the host is not here yet'));
  for (let round = 2; round < 5; round++) {
    await vi.advanceTimersByTimeAsync(HOST_POLL_INTERVAL * 0.79);
    expect(asked).toHaveLength(round - 1);
    await vi.advanceTimersByTimeAsync(HOST_POLL_INTERVAL * 0.42);
    expect([asked.length, joins]).toEqual([round, round]);
    asked.at(-1)!.answer(refusal('not-authorized', 'log in to enter'));
    await settled();
    expect(state.waiting.value.code).toBe('login_required');
  }
  await vi.advanceTimersByTimeAsync(HOST_POLL_INTERVAL * 1.2);
  asked.at(-1)!.answer(ready());
  inside = true;
  await vi.advanceTimersByTimeAsync(60_000);
  expect([asked.length, closed.mock.calls.length, failed.mock.calls.length]).toEqual([5, 0, 0]);
});

test('an invalid session token is forgotten and the request repeated without it at once', async () => {
  void flow.enter();
  asked[0]!.answer(refusal('not-acceptable', 'log in again', `<session-invalid xmlns="${FOCUS}"/>`));
  await settled();
  expect(asked.map(({ session }) => session)).toEqual(['pass', '']);
  expect([stored.get('atoll.session'), person.name.value]).toEqual(['', '']);
  asked[1]!.answer(refusal('not-acceptable', 'no'));
  await settled();
  expect(failed).toHaveBeenCalledOnce();
});

test('a joined user stays in the room whatever the focus answers', async () => {
  inside = true;
  void flow.enter();
  asked[0]!.answer(refusal('not-authorized', 'the host is not here yet'));
  await settled();
  expect([joins, state.phase.value, failed.mock.calls.length]).toEqual([0, 'joining', 0]);
});

test('after logout the user is a guest, also in the next meeting', async () => {
  void flow.enter();
  asked[0]!.answer(ready('identity="Ann"'));
  await settled();
  const done = person.logOut();
  expect(asked[1]!.session).toBe('pass');
  asked[1]!.answer(parseXml('<iq xmlns="jabber:client" type="result"/>'));
  await done;
  expect([person.name.value, stored.get('atoll.session'), asked[2]!.session]).toEqual(['', '', '']);
});

test('a password that was not checked is not called incorrect', () => {
  flow.password = 'sesame';
  for (const [text, said] of [['', 'The password is incorrect.'], ['too many wrong passwords', 'Too many attempts. Try again later.']]) {
    const ns = 'xmlns="urn:ietf:params:xml:ns:xmpp-stanzas"';
    flow.refused(readPresence(parseXml(`<presence xmlns="jabber:client" type="error"><error><not-authorized ${ns}/><text ${ns}>${text}</text></error></presence>`)));
    expect([state.phase.value, state.ending.value]).toEqual(['password', said]);
  }
});

test('a token that has expired since the stream began leads to a new stream', () => {
  flow.refused({ ...shut('authentication-required', ''), reason: { code: 'token_expired', params: {}, text: '' } });
  expect(failed).toHaveBeenCalledOnce();
});
