import { expect, test } from 'vitest';
import { Guest, newRoom, useBrowser } from './guest';

useBrowser();

test('a reaction floats over the tile of its sender, is announced, and disappears', async () => {
  const room = newRoom();
  const hash = 'config.startWithVideoMuted=true';
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash });
  await ann.page.waitForSelector(ann.tile('Bob'));
  await bob.bridged();
  await ann.bridged();

  await bob.page.focus('[data-testid=react]');
  await bob.page.keyboard.press('Enter');
  await bob.page.waitForSelector('[data-testid=do-like]:focus');
  expect(await bob.violations()).toEqual([]);
  await bob.page.keyboard.press('ArrowRight');
  const seen = ann.page.waitForSelector(`${ann.tile('Bob')} [data-reaction=clap]`, { state: 'attached' });
  const told = ann.page.waitForSelector('[data-testid=reaction-told]:has-text("Bob: Applause")', { state: 'attached' });
  await bob.page.keyboard.press('Enter');
  await bob.page.waitForSelector(`${bob.tile('Bob')} [data-reaction=clap]`, { state: 'attached' });
  await Promise.all([seen, told]);
  await ann.page.waitForSelector('[data-reaction]', { state: 'detached' });
  expect(await ann.page.locator('[data-testid=reaction-told]').innerText()).toBe('');
});
