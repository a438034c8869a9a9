import { expect, onTestFinished, test } from 'vitest';
import { enter, open } from '../access';
import { Guest, LOOKS, newRoom, SILENT, useBrowser } from '../guest';
import { startNode } from '../node';

useBrowser();

test('when the timer ends, everybody is back in the main room with their video', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: SILENT });
  const bob = await Guest.in(room, 'Bob', { look: LOOKS[1]! });
  await open(ann, 'breakout');
  await ann.click('breakout-add');
  await enter(ann, 'prompt-input', '1');
  await ann.click('breakout-assign');
  await bob.shows('breakout-name', 'Room 1');
  await ann.click('breakout-timer');
  await enter(ann, 'prompt-input', '1');
  await bob.shows('breakout-countdown', /0:5\d/);
  await bob.page.getByTestId('breakout-name').filter({ hasText: 'Main room' }).waitFor({ timeout: 70_000 });
  await ann.sees('Bob', LOOKS[1]!.hue);
});

test('a lobby stays shut through a restart, and switching it off lets the guest in', async () => {
  const node = await startNode();
  onTestFinished(node.stop);
  const visit = { room: newRoom(), site: node.origin, hash: SILENT };
  const ann = await Guest.in(visit.room, 'Ann', visit);
  await open(ann, 'host');
  await ann.click('lobby');
  await ann.page.waitForSelector('[data-testid=lobby]:checked[aria-busy=false]');
  const bob = await Guest.at('Bob', visit);
  await bob.click('join');
  await ann.click('people');
  const before = await ann.page.getByTestId('lobby-guest').getAttribute('data-of');

  await node.restart();
  await ann.page.waitForSelector(`[data-testid=lobby-guest]:not([data-of="${before}"])`);
  await bob.shows('lobby-waiting', 'You are in the lobby.');
  await ann.click('more');
  await ann.click('do-host');
  await ann.page.uncheck('[data-testid=lobby]');
  await bob.joined();

  // Browsers log every socket that is refused while the node is down.
  for (const { complaints } of [ann, bob]) expect(complaints.splice(0).filter((text) => !text.includes('WebSocket connection'))).toEqual([]);
});
