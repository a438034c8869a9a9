import { expect, test } from 'vitest';
import { Guest, newRoom, useBrowser } from './guest';

useBrowser();

test('a moderator sets a password, which others need to come in, and removes it', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann');
  await ann.more('lock');
  await ann.page.waitForSelector('[data-testid=lock-set]:not([disabled])');
  expect(await ann.violations()).toEqual([]);
  await ann.page.keyboard.type('coral & sand');
  await ann.page.keyboard.press('Enter');
  await ann.page.waitForSelector('dialog[open]', { state: 'detached' });

  const bob = await Guest.at('Bob', { room });
  await bob.click('join');
  for (const [password, then] of [['coral', 'text=The password is incorrect.'], ['coral & sand', '[data-phase=joined]']] as const) {
    await bob.page.fill('[data-testid=password]', password);
    await bob.click('enter');
    await bob.page.waitForSelector(then);
  }
  expect(await bob.page.locator('[data-testid=lock]').count()).toBe(0);

  await ann.more('lock');
  await expect.poll(() => ann.page.locator('[data-testid=lock-password]').inputValue()).toBe('coral & sand');
  await ann.click('lock-remove');
  await ann.page.waitForSelector('dialog[open]', { state: 'detached' });
  await Guest.in(room, 'Cid');
});
