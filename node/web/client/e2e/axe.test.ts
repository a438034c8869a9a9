import { expect, test } from 'vitest';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';

useBrowser();

const colours = ['light', 'dark'] as const;
const silent = 'config.startWithVideoMuted=true';

test.each(colours)('axe finds nothing outside a meeting in %s colours', async (colorScheme) => {
  const start = await Guest.at('', { colorScheme });
  expect(await start.violations()).toEqual([]);

  const lost = await Guest.at('', { room: 'a/b/c', colorScheme });
  await lost.page.waitForSelector('[data-testid=start]');
  expect(await lost.violations()).toEqual([]);
  expect(lost.complaints.splice(0)).toEqual([expect.stringContaining('404')]);
  await lost.click('start');
  await lost.page.waitForSelector('[data-testid=room-name]');

  const ann = await Guest.at('Ann', { room: newRoom(), colorScheme, hash: 'config.subject="Reef survey"' });
  await ann.page.waitForSelector('.frame video:not([hidden])');
  await expect.poll(() => ann.page.locator('[data-testid=level]').getAttribute('aria-valuenow')).not.toBe('0');
  expect(await ann.violations()).toEqual([]);
  await ann.click('join');
  await ann.page.waitForSelector('.invite');
  expect(await ann.violations()).toEqual([]);
  await ann.click('leave');
  await ann.page.waitForSelector('[data-testid=ending]');
  expect(await ann.violations()).toEqual([]);
});

test.each(colours)('axe finds nothing in a meeting in %s colours, whatever is open', async (colorScheme) => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { colorScheme, hash: silent });
  // A hand goes down when its owner becomes the dominant speaker.
  const bob = await Guest.in(room, 'Bob Ray', { look: LOOKS[1]!, hash: 'config.startWithAudioMuted=true' });
  await ann.sees('Bob Ray', LOOKS[1]!.hue);
  await bob.click('hand');
  await ann.page.waitForSelector(`${ann.tile('Bob Ray')} .hand`);
  expect(await ann.violations()).toEqual([]);

  for (const menu of ['more', 'react', 'menu']) {
    await ann.page.focus(`[data-testid=${menu}]`);
    await ann.page.keyboard.press('Enter');
    await ann.page.waitForSelector('.menu:popover-open');
    expect(await ann.violations()).toEqual([]);
    await ann.page.keyboard.press('Escape');
  }
  for (const dialog of ['devices', 'rename', 'lock', 'network']) {
    await ann.more(dialog);
    expect(await ann.violations()).toEqual([]);
    await ann.page.keyboard.press('Escape');
    await ann.page.waitForSelector('dialog', { state: 'detached' });
  }
  await ann.click('people');
  await ann.page.waitForSelector('[data-testid=participant]');
  expect(await ann.violations()).toEqual([]);
  await bob.write('Shall we begin? https://example.org/agenda');
  await ann.act('Bob Ray', 'write');
  await ann.write('In a minute.');
  await ann.reads('In a minute.');
  expect(await ann.violations()).toEqual([]);
  await bob.click('share');
  await ann.page.waitForSelector(ann.tile("Bob Ray's screen"));
  expect(await ann.violations()).toEqual([]);
});
