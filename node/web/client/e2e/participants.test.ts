import { expect, test } from 'vitest';
import { Guest, newRoom, useBrowser } from './guest';

useBrowser();

test('the list tells who is there, hands first; a moderator mutes the others, makes moderators and removes there', async () => {
  const room = newRoom();
  const hash = 'config.startWithVideoMuted=true';
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash });
  // A hand goes down when its owner becomes the dominant speaker.
  const cid = await Guest.in(room, 'Cid', { hash: `${hash}&config.startWithAudioMuted=true` });
  await expect.poll(() => ann.tiles()).toBe(3);
  const { keyboard } = ann.page;
  const names = (): Promise<string[]> => ann.page.locator('[data-testid=participant] bdi').allInnerTexts();
  const row = (name: string): string => `[data-testid=participant]:has(bdi:text-is("${name}"))`;
  const openMenu = async (name: string): Promise<void> => {
    await ann.page.focus(`${row(name)} [data-testid=menu]`);
    await keyboard.press('Enter');
    // The menu focuses its first item in the toggle event, which comes after it has opened.
    await ann.page.waitForSelector('.menu:popover-open :focus');
  };

  await ann.page.focus('[data-testid=people]');
  await keyboard.press('Enter');
  await expect.poll(names).toEqual(['Ann', 'Bob', 'Cid']);
  await cid.click('hand');
  await expect.poll(names).toEqual(['Cid', 'Ann', 'Bob']);
  await ann.page.waitForSelector(`${row('Cid')} [aria-label="Hand raised, number 1"]`);
  await ann.page.waitForSelector(`${row('Bob')} [aria-label="Microphone on"]`);
  await ann.page.waitForSelector(`${row('Bob')} [aria-label="Camera off"]`);
  expect(await ann.violations()).toEqual([]);

  await cid.click('mute');
  await ann.page.waitForSelector(`${row('Cid')} [aria-label="Microphone on"]`);
  await ann.page.focus('[data-testid=mute-others]');
  await keyboard.press('Enter');
  for (const other of [bob, cid]) {
    await other.page.waitForSelector('text=Ann muted you.');
    await other.page.waitForSelector('[data-testid=mute][aria-pressed=true]');
  }
  await ann.page.waitForSelector(`${row('Bob')} [aria-label="Microphone muted"]`);
  expect(await bob.page.locator(`${bob.tile('Ann')}[data-audio-muted]`).count()).toBe(0);

  await openMenu('Bob');
  await ann.page.focus('.menu:popover-open [data-testid=do-grant]');
  await keyboard.press('Enter');
  await bob.click('people');
  await bob.page.waitForSelector('[data-testid=mute-others]');
  expect(await cid.page.locator('[data-testid=mute-others]').count()).toBe(0);
  await bob.page.click(`${row('Cid')} [data-testid=menu]`);
  await bob.page.click('.menu:popover-open [data-testid=do-kick]');
  await bob.click('confirm');
  await cid.page.waitForSelector('text=You were removed from the meeting.');
  await expect.poll(names).toEqual(['Ann', 'Bob']);

  // A menu that Escape closes leaves the list open.
  await openMenu('Bob');
  await keyboard.press('Escape');
  await keyboard.press('Escape');
  await ann.page.waitForSelector('.panel', { state: 'detached' });
  expect(await ann.page.evaluate(() => document.activeElement?.getAttribute('data-testid'))).toBe('people');
});
