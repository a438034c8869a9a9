import { expect, test } from 'vitest';
import { Guest, newRoom, useBrowser } from './guest';

useBrowser();

const hash = 'config.startWithAudioMuted=true&config.startWithVideoMuted=true';

test('a private message reaches one person, marked as private; a closed chat shows the unread count', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash });
  const cid = await Guest.in(room, 'Cid', { hash });
  await expect.poll(() => ann.tiles()).toBe(3);

  await ann.act('Bob', 'write');
  await expect.poll(() => ann.page.evaluate(() => document.activeElement?.id)).toBe('chat-input');
  await ann.write('only you');
  await ann.page.waitForSelector('[data-private]:has-text("privately to Bob"):has-text("only you")');
  await ann.page.selectOption('[data-testid=chat-to]', '');
  await ann.write('all of you');
  await cid.reads('all of you');
  expect(await cid.page.locator('[data-testid=chat-body]').allInnerTexts()).toEqual(['all of you']);

  await expect.poll(() => bob.page.locator('[data-testid=unread]').innerText()).toBe('2');
  await bob.reads('all of you');
  expect(await bob.page.locator('[data-private] [data-testid=chat-body]').allInnerTexts()).toEqual(['only you']);
  expect(await bob.page.locator('[data-testid=unread]').count()).toBe(0);
});

test('what was meant for somebody who left is not sent to all', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash });
  const cid = await Guest.in(room, 'Cid', { hash });
  await expect.poll(() => ann.tiles()).toBe(3);
  await ann.act('Bob', 'write');
  await bob.click('leave');
  await expect.poll(() => ann.tiles()).toBe(2);
  await ann.write('secret');
  expect(await ann.page.locator('[data-testid=chat-input]').inputValue()).toBe('secret');
  await ann.page.selectOption('[data-testid=chat-to]', '');
  await ann.write('public');
  await cid.reads('public');
  expect(await cid.page.locator('[data-testid=chat-body]').allInnerTexts()).not.toContain('secret');
});

test('a reply to a private message is private, a draft survives the panel, and a reader keeps their place', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash });
  const cid = await Guest.in(room, 'Cid', { hash });
  await ann.act('Bob', 'write');
  await ann.write('your mark?');
  await bob.notice('Ann sent you a private message.');
  await bob.write('a five');
  await ann.reads('a five');
  await bob.page.selectOption('[data-testid=chat-to]', '');
  await bob.page.press('[data-testid=chat-reply]', 'Enter');
  await bob.page.waitForSelector('[data-testid=chat-input]:focus');
  await bob.page.keyboard.type('sadly');
  await bob.click('people');
  await bob.click('chat');
  await bob.page.press('[data-testid=chat-input]', 'Enter');
  await ann.reads('sadly');
  expect(await bob.violations()).toEqual([]);

  // A draft to everyone is sent only after a question, if a private message arrived meanwhile.
  await bob.page.selectOption('[data-testid=chat-to]', '');
  await bob.page.fill('[data-testid=chat-input]', 'an old draft');
  await ann.write('and in maths?');
  await bob.reads('and in maths?');
  await bob.write('a six');
  await bob.click('confirm-cancel');

  await cid.write(`مرحبا Atoll بكم${'\n.'.repeat(60)}`);
  const log = bob.page.locator('.chat-log');
  await expect.poll(() => log.evaluate(({ scrollTop }) => scrollTop)).toBeGreaterThan(0);
  expect(await bob.page.locator('[data-testid=chat-body]').last().evaluate((body) => getComputedStyle(body).direction)).toBe('rtl');
  await log.evaluate((element) => new Promise((resolve) => Object.assign(element, { onscrollend: resolve, scrollTop: 0 })));
  await cid.write('last');
  await bob.reads('last');
  expect(await log.evaluate(({ scrollTop }) => scrollTop)).toBe(0);
  await cid.reads('last');
  expect(await cid.page.locator('[data-testid=chat-body]').count()).toBe(2);
});
