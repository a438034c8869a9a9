import { afterEach, expect, test, vi } from 'vitest';
import { callLink, fetchDialIn, groupedPin, nearestNumber } from '../src/rooms/dialin';
import { readDialIn } from '../src/rooms/model';

afterEach(() => void vi.unstubAllGlobals());

const numbers = [
  { country: 'CH', number: '+41 44 000 00 00' },
  { country: 'DE', number: '+49 (0)30 123-45' },
];

test("the browser's languages choose the number", () => {
  const nearest = (...languages: string[]): number => nearestNumber({ pin: '1', numbers }, languages);
  expect([nearest('de'), nearest('de-CH', 'de'), nearest('en_US', 'fr', 'de-DE'), nearest('ja')]).toEqual([1, 0, 1, 0]);
});

test('a link dials the number and the PIN', () => {
  expect(callLink('+49 (0)30 123-45', '1234567890')).toBe('tel:+493012345,,1234567890%23');
  expect(groupedPin('1234567890')).toBe('123 456 7890#');
});

test.each([
  undefined,
  { pin: '12', numbers: [] },
  { pin: 'undefined', numbers },
  { pin: '12', numbers: [{ country: 'Germany', number: '1' }] },
])('%j offers nothing', (json) => expect(readDialIn(json)).toBeNull());

test("a tenant's page asks below its own path", async () => {
  const answers: Record<string, unknown> = {
    '/team/api/v1/dial-in/numbers': [{ countryCode: 'CH', formattedNumber: '+41 44 000 00 00' }],
    '/team/api/v1/dial-in/pin?conference=a%252b%40conference.team.meet.example': { id: 9876543210 },
  };
  vi.stubGlobal('fetch', (url: URL) => Promise.resolve(Response.json(answers[url.pathname + url.search])));
  expect(await fetchDialIn(new URL('https://meet.example/team/'), 'a%2b@conference.team.meet.example')).toEqual({
    pin: '9876543210',
    numbers: numbers.slice(0, 1),
  });
});
