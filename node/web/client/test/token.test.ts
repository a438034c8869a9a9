import { afterEach, expect, test, vi } from 'vitest';
import { keepToken, nameIn, split, takeToken } from '../src/settings/token';

afterEach(() => vi.unstubAllGlobals());

const token = (claims: unknown) => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`;

test('a token is taken out of the address, and nothing else', () => {
  for (const [address, found, rest] of [
    ['/a?jwt=x.y.z', 'x.y.z', '/a'],
    ['/a?token=x.y.z&b=1%202', 'x.y.z', '/a?b=1%202'],
    ['/a?b&jwt=x.y.z#config.subject="c"', 'x.y.z', '/a?b#config.subject=%22c%22'],
    ['/a#jwt="x.y.z"', 'x.y.z', '/a'],
    ['/a#jwt=%22x.y.z%22&config.subject=d', 'x.y.z', '/a#config.subject=d'],
    ['/a#config.subject=d&jwt=x.y.z', 'x.y.z', '/a#config.subject=d'],
    ['/a?jwt=', '', '/a'],
    ['/a?jwts=1#jwt.b=2', '', '/a?jwts=1#jwt.b=2'],
  ] as const) {
    expect(split(new URL(address, 'https://meet.example'))).toEqual({ token: found, rest });
  }
});

test('a token stays with the tab and the room until it is forgotten, and goes along to another node', () => {
  const stored = new Map<string, string>();
  const address = (url: string) => vi.stubGlobal('location', new URL(url));
  const replaced = vi.fn();
  vi.stubGlobal('history', { state: null, replaceState: replaced });
  vi.stubGlobal('sessionStorage', { getItem: (key: string) => stored.get(key) ?? null, setItem: (key: string, value: string) => stored.set(key, value), removeItem: (key: string) => stored.delete(key) });
  address('https://meet.example/a?jwt=x.y.z');
  expect(takeToken()).toBe('x.y.z');
  expect(replaced).toHaveBeenCalledExactlyOnceWith(null, '', '/a');
  address('https://meet.example/a');
  expect(takeToken()).toBe('x.y.z');
  address('https://meet.example/b');
  expect(takeToken()).toBe('');
  address('https://meet.example/a');
  keepToken('');
  expect(takeToken()).toBe('');
  expect(replaced).toHaveBeenCalledOnce();
  address('https://meet.example/team/?jwt=x.y.z');
  expect(takeToken()).toBe('x.y.z');
  address('https://meet.example/team/a');
  expect(takeToken()).toBe('x.y.z');
  address('https://meet.example/a');
  expect(takeToken()).toBe('');
});

test("the session in an older page's redirect is removed from the address, and not used", () => {
  const arrival = `atoll.arrival=${encodeURIComponent('{"session":"a.b.c"}')}`;
  expect(split({ pathname: '/a', search: '', hash: `#${arrival}` })).toEqual({ token: '', rest: '/a' });
  expect(split({ pathname: '/a', search: '', hash: `#a=1&jwt=%22x.y.z%22&${arrival}` })).toEqual({ token: 'x.y.z', rest: '/a#a=1' });
});

test('the name of somebody stands in their token', () => {
  expect(nameIn(token({ context: { user: { name: ' Änne Ö. ' } } }))).toBe('Änne Ö.');
  for (const nobody of ['', 'x', 'a.b.c', token(null), token({}), token({ context: { user: { name: 7 } } })]) expect(nameIn(nobody)).toBe('');
});
