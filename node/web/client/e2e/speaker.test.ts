import { expect, test } from 'vitest';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';

useBrowser();

/** Runs in the page: records every interruption of video or audio from now on. */
function watch(): void {
  const noted: string[] = [];
  for (const element of document.querySelectorAll<HTMLMediaElement>('.tile :is(video, audio)')) {
    const name = element.closest('.tile')!.ariaLabel;
    for (const event of ['pause', 'emptied']) element.addEventListener(event, () => noted.push(`${name}: ${event}`));
  }
  Object.assign(window, { noted });
}
const noted = (guest: Guest): Promise<string[]> => guest.page.evaluate(() => (window as unknown as { noted: string[] }).noted);

const sizes = [
  { width: 360, height: 640 },
  { width: 1280, height: 800 },
  { width: 2560, height: 1440 },
];

test('a pinned video is shown and received large, the others small, and nobody else sees a change', async () => {
  const room = newRoom();
  const [one, two, three] = LOOKS;
  const cid = await Guest.in(room, 'Cid', { look: three!, viewport: { width: 900, height: 500 } });
  await Guest.in(room, 'Bob', { look: { ...two!, lines: 720 } });
  const ann = await Guest.in(room, 'Ann', { look: one!, viewport: sizes[1]! });
  await Promise.all([ann.sees('Bob', two!.hue), ann.sees('Cid', three!.hue), cid.sees('Ann', one!.hue)]);
  const unmoved = (): Promise<void> => expect.poll(() => cid.lines(), { timeout: 30_000 }).toEqual({ Bob: 360, Ann: 360 });
  await unmoved();
  await Promise.all([ann.page.evaluate(watch), cid.page.evaluate(watch)]);
  const [before, others] = [(await ann.asked()).length, (await cid.asked()).length];

  await ann.page.dblclick(ann.tile('Bob'));
  await ann.page.waitForSelector(`${ann.tile('Bob')}.large[data-pinned]`);
  await expect.poll(() => ann.lines(), { timeout: 30_000 }).toEqual({ Bob: 720, Cid: 180 });
  await unmoved();
  const asked = (await ann.asked()).slice(before);
  const endpoint = await ann.page.getAttribute(ann.tile('Bob'), 'data-endpoint');
  expect(asked).toEqual([expect.objectContaining({ onStageSources: [`${endpoint}-v0`], defaultConstraints: { maxHeight: 180 } })]);

  for (const size of sizes) {
    await ann.page.setViewportSize(size);
    await expect.poll(() => ann.page.locator(ann.tile('Bob')).boundingBox().then((box) => box!.width > size.width * 0.7 || box!.height > size.height * 0.6)).toBe(true);
    expect(await ann.violations()).toEqual([]);
    if (size.width < 2000) await ann.picture(`speaker-${size.width}.png`);
  }

  await ann.act('Cid', 'pin');
  await expect.poll(() => ann.page.locator('.large[data-pinned]').count()).toBe(2);
  await expect.poll(() => ann.lines(), { timeout: 30_000 }).toEqual({ Bob: 720, Cid: 360 });
  await ann.act('Bob', 'pin');
  await expect.poll(() => ann.lines(), { timeout: 30_000 }).toEqual({ Bob: 180, Cid: 360 });
  await unmoved();
  expect([await noted(cid), (await cid.asked()).length]).toEqual([[], others]);
  await cid.click('leave');
  await cid.click('do-leave');
  await ann.page.waitForSelector('[data-pinned]', { state: 'detached' });
  await ann.page.waitForSelector('.tile.large', { state: 'detached' });
  expect((await noted(ann)).filter((note) => !note.includes('Cid'))).toEqual([]);
});

test('the speaker view follows the dominant speaker and is remembered; its large video fills the screen', async () => {
  const room = newRoom();
  const hash = 'config.startWithVideoMuted=true';
  const ann = await Guest.in(room, 'Ann', { hash, colorScheme: 'dark' });
  const bob = await Guest.in(room, 'Bob', { hash });
  const cid = await Guest.in(room, 'Cid', { hash });
  await expect.poll(() => ann.tiles()).toBe(3);
  const { keyboard } = ann.page;
  await keyboard.press('m');
  await keyboard.press('w');
  await ann.page.waitForSelector('[data-testid=view][aria-pressed=true]');
  for (const [speaker, other] of [[cid, bob], [bob, cid]] as const) {
    await other.click('mute');
    await ann.page.waitForSelector(`${ann.tile(speaker.name)}.large`);
    await other.click('mute');
  }
  await keyboard.press('1');
  await ann.page.waitForSelector(`${ann.tile('Bob')}.large[data-pinned]`);
  expect(await ann.violations()).toEqual([]);
  await ann.click('full-screen');
  await expect.poll(() => ann.page.locator(ann.tile('Bob')).boundingBox()).toEqual({ x: 0, y: 0, width: 1280, height: 720 });
  expect(await ann.page.locator(ann.tile('Cid')).isVisible()).toBe(false);
  await bob.click('hand');
  await ann.page.waitForSelector('[data-notice=hand]');
  await ann.page.waitForSelector('.room.idle');
  await ann.page.mouse.move(600, 600);
  await ann.click('mute');
  await bob.hears('Ann', LOOKS[0]!.tone);
  expect(await ann.violations()).toEqual([]);
  await ann.picture('full-screen.png');
  await keyboard.press('w');
  await ann.page.waitForSelector('[data-testid=view][aria-pressed=false]');
  await expect.poll(() => ann.page.evaluate(() => document.fullscreenElement === null)).toBe(true);
  await ann.click('view');
  await ann.page.reload();
  await ann.click('join');
  await ann.page.waitForSelector('.tile.large');
});
