import { expect, test } from 'vitest';
import { inspect, PHONE } from './access';
import { Guest, useBrowser } from './guest';

useBrowser();

const TITLE = 'Maths <b>7b</b>';

test('a room is made, edited and deleted on a phone, and its host link is the key to it', async () => {
  const ann = await Guest.at('', { viewport: PHONE, options: { timezoneId: 'Europe/Berlin' } });
  const { page } = ann;
  await ann.click('create-room');
  await page.getByTestId('create-title').fill(TITLE);
  await ann.click('confirm');
  await ann.shows('only-key');
  await page.getByTestId('start-audio-muted').check();
  await ann.click('room-save');
  await ann.shows('room-saved', 'Saved.');
  await page.reload();
  await ann.shows('room-heading', TITLE);
  expect(await page.getByTestId('start-audio-muted').isChecked()).toBe(true);
  await inspect(ann, 'room-page');

  await ann.click('calendar');
  await page.getByTestId('calendar-weekly').check();
  expect(await ann.download(() => ann.click('confirm'))).toMatch(/DTSTART;TZID=Europe\/Berlin.*FREQ=WEEKLY/s);

  const hostLink = new URL(await page.getByTestId('host-link').inputValue());
  const bob = await Guest.at('', { room: hostLink.pathname.slice(1), hash: hostLink.hash.slice(1), viewport: PHONE, colorScheme: 'dark' });
  await bob.shows('join');
  await bob.page.goto(hostLink.origin);
  await bob.shows('room', TITLE);
  await inspect(bob, 'home');

  await ann.click('replace-host');
  await ann.click('confirm');
  await ann.lacks('confirm');
  bob.expected = /401/;
  await bob.page.reload();
  await bob.shows('rooms-status', 'No rooms yet.');

  await page.goBack();
  await ann.click('room-open');
  await ann.click('room-delete');
  await ann.click('confirm');
  await ann.shows('rooms-status', 'No rooms yet.');
});
