import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Person } from '../src/meeting/person';
import { Account } from '../src/rooms/account';
import { Api } from '../src/rooms/api';
import { readConfig } from '../src/settings/config';
import { remember, remembered } from '../src/settings/storage';
import { identityIn } from '../src/settings/token';
import { FOLDER, refusal, stubBrowser, stubNode } from './fakeapi';

const token = (claims: object): string => `e30.${btoa(JSON.stringify(claims))}.signature123456`;
const LINK = token({ iss: 'atoll', person: { method: 'account' } });
const ANSWER = { ready: true, identity: 'Eve', session: 'renewed' };
const come = (): Person =>
  new Person(readConfig(undefined, new Map(), FOLDER), 'reef', LINK, { request: vi.fn(), changed: vi.fn() });

beforeEach(() => {
  stubBrowser();
  remember('session', 'own');
});
afterEach(() => vi.unstubAllGlobals());

test.each([
  ['', 'own'],
  ['atoll-own-login=', 'own'],
  ['atoll-own-login=of-other-one', 'own'],
  ['a=b; atoll-own-login=nature123456', LINK],
])('a meeting keeps the login of a link only if this browser began it: %s', (cookie, kept) => {
  vi.stubGlobal('document', { cookie });
  come().known(ANSWER, '');
  expect(remembered('session')).toBe(kept);
});

test('a stream that still has the user of a refused link sets no login', () => {
  const person = come();
  person.refuse({ code: 'token_expired', params: {}, text: '' });
  person.known(ANSWER, '');
  expect(remembered('session')).toBe('own');
});

test.each([
  ['', 'fresh'],
  [LINK, 'own'],
])('the session of a new password is kept where the old one was', async (link, kept) => {
  stubNode(() => Response.json({ token: 'fresh', user: { name: 'Ann' } }));
  const account = new Account(new Api(FOLDER), link);
  await account.changePassword('old', 'new');
  expect([account.api.value.bearer, remembered('session')]).toEqual(['fresh', kept]);
});

test('a user who could not log out everywhere can try again', async () => {
  stubNode(() => refusal(503, 'unavailable'));
  await expect(new Account(new Api(FOLDER), '').logOutEverywhere()).rejects.toMatchObject({ status: 503 });
  expect(remembered('session')).toBe('own');
});

test('namesakes share no seat', () => {
  const bob = (claims: object): string => identityIn(token({ ...claims, context: { user: { name: 'Bob' } } }));
  expect(bob({ iat: 1 })).not.toBe(bob({ iat: 2 }));
  expect(bob({ user_id: 1 })).not.toBe(bob({ user_id: 2 }));
  expect(bob({ user_id: 1, iat: 1 })).toBe(bob({ user_id: 1, iat: 2 }));
});
