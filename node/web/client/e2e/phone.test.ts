import { expect, test } from 'vitest';
import { outside, PHONE } from './access';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';

useBrowser();

test('at 360 x 640 everything is in reach', async () => {
  const room = newRoom();
  const ann = await Guest.at('Ann', { room, viewport: PHONE, look: LOOKS[0]!, hash: 'config.subject="Reef survey"' });
  await ann.page.waitForSelector('.frame video:not([hidden])');
  expect(await ann.page.evaluate(outside)).toEqual([]);
  expect(await ann.violations()).toEqual([]);
  await ann.click('join');
  await ann.joined();
  const bob = await Guest.in(room, 'Bob', { look: LOOKS[1]! });
  await Guest.in(room, 'Cid', { look: LOOKS[2]! });
  await Promise.all([ann.sees('Bob', LOOKS[1]!.hue), ann.sees('Cid', LOOKS[2]!.hue)]);
  expect(await ann.page.evaluate(outside)).toEqual([]);
  expect(await ann.violations()).toEqual([]);

  await ann.click('chat');
  await ann.write('from a small screen');
  await bob.reads('from a small screen');
  expect(await ann.page.evaluate(outside)).toEqual([]);
  expect(await ann.violations()).toEqual([]);
  await ann.picture('phone-chat.png');
  // The videos behind it are hidden.
  await expect.poll(async () => (await ann.asked()).at(-1)!.defaultConstraints.maxHeight, { timeout: 10_000 }).toBe(0);
  await ann.click('chat');

  await bob.click('share');
  await ann.sees("Bob's screen", undefined, { x: 0.9, y: 0.3 });
  expect(await ann.page.evaluate(outside)).toEqual([]);
  await ann.picture('phone-screen.png');

  // Of the strip only the current page is asked for.
  await ann.page.setViewportSize({ width: 300, height: 640 });
  const asked = async (): Promise<string[]> => Object.keys((await ann.asked()).at(-1)!.constraints).filter((source) => source.endsWith('-v0'));
  const shown = (): Promise<string[]> => ann.page.locator('[data-endpoint]:not([hidden], [data-local])').evaluateAll((tiles) => tiles.map((tile) => `${tile.dataset['endpoint']}-v0`));
  for (const page of ['1 of 2', '2 of 2']) {
    await ann.page.waitForSelector(`[data-testid=page]:text("${page}")`);
    await expect.poll(async () => [(await shown()).length, (await shown()).join() === (await asked()).join()], { timeout: 10_000 }).toEqual([1, true]);
    expect(await ann.page.isVisible(ann.tile('Ann'))).toBe(true);
    await ann.page.press('[data-testid=page-next]', 'Enter');
  }
  expect(await ann.violations()).toEqual([]);

  // Somebody on another page is still heard.
  await Promise.all([ann.hears('Bob', LOOKS[1]!.tone), ann.hears('Cid', LOOKS[2]!.tone)]);
});
