import { expect, test } from 'vitest';
import { choose, enter, inspect, open, openMenu, PHONE, press } from './access';
import { Guest, LOOKS, newRoom, SILENT, useBrowser } from './guest';

useBrowser();

const card = (name: string): string => `[data-testid=breakout-room][aria-label="${name}"]`;

async function isIn(guest: Guest, room: string): Promise<void> {
  await guest.shows('breakout-name', room);
  await guest.joined();
}

test('a host runs breakout rooms, visits one and admits a guest from there', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { viewport: PHONE, hash: SILENT });
  const bob = await Guest.in(room, 'Bob', { viewport: PHONE, look: LOOKS[1]!, hash: 'config.startWithVideoMuted=true', colorScheme: 'dark' });
  await open(ann, 'host');
  await press(ann, 'lobby');

  await open(ann, 'breakout');
  await press(ann, 'breakout-add');
  await enter(ann, 'prompt-input', '51');
  await ann.shows('problem', 'A meeting can have at most 50 breakout rooms.');
  await inspect(ann, 'breakout-add');
  await enter(ann, 'prompt-input', '2');
  await openMenu(ann, 'menu', card('Room 2'));
  await choose(ann, 'rename-room');
  await enter(ann, 'prompt-input', 'Turtles');
  await press(ann, 'breakout-assign');
  await isIn(bob, 'Room 1');
  await press(ann, 'breakout-move', card('Room 1'));
  await ann.shows('breakout-target');
  await inspect(ann, 'breakout-move');
  await ann.page.keyboard.press('Tab');
  await ann.page.keyboard.press('Enter');
  await isIn(bob, 'Turtles');

  await press(ann, 'breakout-timer');
  await enter(ann, 'prompt-input', '5');
  await press(ann, 'breakout-broadcast');
  await enter(ann, 'prompt-input', 'Five minutes, please');
  await bob.notice('Ann to all rooms: Five minutes, please');
  await bob.shows('breakout-countdown', /4:5\d/);
  await inspect(bob, 'breakout-guest');
  await bob.reads('Five minutes, please');
  await bob.shows('chat-message', 'Ann');

  await bob.page.reload();
  await bob.click('join');
  await isIn(bob, 'Turtles');
  await press(ann, 'breakout-join', card('Turtles'));
  await isIn(ann, 'Turtles');
  await ann.hears('Bob', LOOKS[1]!.tone);
  await bob.page.waitForSelector(`${bob.tile('Ann')}[data-audio-muted] [aria-label=Moderator]`);
  await ann.page.waitForSelector(`${card('Turtles')} >> text=(2)`);
  await inspect(ann, 'breakout-host');

  const cid = await Guest.at('Cid', { room, hash: SILENT });
  await cid.click('join');
  await press(ann, 'notice-action', '[data-notice=lobby]');
  await isIn(cid, 'Main room');
  await cid.click('breakout-open');
  await cid.page.click(`${card('Room 1')} [data-testid=breakout-join]`);
  await isIn(cid, 'Room 1');
  await cid.picture('breakout-wide.png');
  expect(await cid.page.locator('.breakout :is(.tools, [data-testid=menu], [data-testid=breakout-move])').count()).toBe(0);
  await ann.page.waitForSelector(`${card('Room 1')} >> text=Cid`);
  await openMenu(ann, 'menu', card('Room 1'));
  await choose(ann, 'remove-room');
  await press(ann, 'confirm');
  await isIn(cid, 'Main room');

  await press(bob, 'breakout-leave');
  await isIn(bob, 'Main room');
  await press(ann, 'breakout-recall');
  await isIn(ann, 'Main room');
  await bob.lacks('breakout-countdown');
  await ann.hears('Bob', LOOKS[1]!.tone);
});
