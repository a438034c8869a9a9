import { expect, test } from 'vitest';
import { Guest, newRoom, useBrowser } from './guest';

useBrowser();

test('a lone participant copies the link, and another joins by pasting it', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann');
  await ann.click('invite-copy');
  await ann.page.waitForSelector('text=Copied.');
  const bob = await Guest.at('');
  await bob.page.focus('[data-testid=room-name]');
  await bob.page.keyboard.press('Control+V');
  await bob.click('open');
  await bob.page.fill('[data-testid=name]', 'Bob');
  await bob.click('join');
  await ann.page.waitForSelector(ann.tile('Bob'));
  expect(await ann.page.locator('.invite').count()).toBe(0);
  expect(await bob.page.locator('.invite').count()).toBe(0);
});
