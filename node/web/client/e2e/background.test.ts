import { expect, test } from 'vitest';
import { Guest, LOOKS, newRoom, SOON, useBrowser } from './guest';

useBrowser();

const VIEWER = 'config.startWithAudioMuted=true&config.startWithVideoMuted=true';

/** Runs in the page. A headless browser has no display to keep on, so this counts the locks that are held. */
function countWakeLocks(): void {
  const count = (by: number): void => void (document.body.dataset['locks'] = String(Number(document.body.dataset['locks'] ?? 0) + by));
  navigator.wakeLock.request = async () => {
    count(1);
    return { release: async () => count(-1) } as WakeLockSentinel;
  };
}

test('a hidden tab receives audio only, unless picture-in-picture is open', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: VIEWER, script: countWakeLocks });
  const bob = await Guest.in(room, 'Bob', { look: LOOKS[1]! });
  await ann.sees('Bob', LOOKS[1]!.hue);
  await ann.page.waitForSelector('[data-locks="1"]');
  await ann.hide(true);
  await expect.poll(() => ann.receives('video'), SOON).toBe(0);
  await ann.hears('Bob', LOOKS[1]!.tone);
  await ann.page.waitForSelector('[data-locks="0"]');
  await ann.hide(false);
  await expect.poll(() => ann.receives('video'), SOON).toBeGreaterThan(0);
  await ann.page.waitForSelector('[data-locks="1"]');

  await ann.click('more');
  await ann.click('do-picture-in-picture');
  const floating = () => ann.page.evaluate(() => {
    const video = document.pictureInPictureElement as HTMLVideoElement | null;
    return video && { remote: window.connection.getReceivers().some(({ track }) => track === (video.srcObject as MediaStream).getTracks()[0]), playing: !video.paused && video.readyState >= video.HAVE_CURRENT_DATA };
  });
  await expect.poll(floating, SOON).toEqual({ remote: true, playing: true });
  await ann.hide(true);
  await expect.poll(async () => (await ann.asked()).at(-1)!.defaultConstraints.maxHeight, SOON).toBe(360);
  await expect.poll(() => ann.receives('video'), SOON).toBeGreaterThan(0);
  await bob.click('camera');
  await expect.poll(floating, SOON).toEqual({ remote: false, playing: true });
  await ann.hide(false);
  await ann.click('leave');
  await ann.click('do-leave');
  await expect.poll(floating, SOON).toBeNull();
  await ann.page.waitForSelector('[data-locks="0"]');
});

test('an upright camera is shown whole and arrives in full size, and smaller with the data saver', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: VIEWER });
  const bob = await Guest.in(room, 'Bob', { look: { ...LOOKS[1]!, lines: 1280, upright: true }, hash: 'config.startWithAudioMuted=true' });
  await expect.poll(() => ann.lines(), SOON).toEqual({ Bob: 1280 });
  expect(await ann.page.locator(`${ann.tile('Bob')} video`).evaluate((video) => getComputedStyle(video).objectFit)).toBe('contain');
  await ann.picture('upright.png');

  await ann.settings((page) => page.check('[data-testid=data-saver]'));
  await expect.poll(() => ann.lines(), SOON).toEqual({ Bob: 640 });
  await bob.settings((page) => page.check('[data-testid=data-saver]'));
  await ann.settings((page) => page.uncheck('[data-testid=data-saver]'));
  await expect.poll(async () => (await ann.asked()).at(-1)!.defaultConstraints.maxHeight, SOON).toBe(720);
  expect(await bob.page.evaluate(() => window.connection.getSenders()[1]!.getParameters().encodings.map(({ active }) => active))).toEqual([true, true, false]);
});

test('Back closes a dialog, a panel and full screen, and asks before leaving', async () => {
  const room = newRoom();
  const bob = await Guest.in(room, 'Bob', { hash: VIEWER });
  // An iPhone has no Fullscreen API.
  const script = (): void => void Object.defineProperty(document, 'fullscreenEnabled', { value: false });
  const ann = await Guest.in(room, 'Ann', { hash: VIEWER, viewport: { width: 390, height: 844 }, script });
  const back = async (depth: number, closes: string): Promise<void> => {
    await ann.page.waitForFunction((want) => (history.state as { depth: number } | null)?.depth === want, depth);
    await ann.page.goBack();
    await ann.page.waitForSelector(closes, { state: 'detached' });
  };
  await ann.click('chat');
  await ann.more('devices');
  await ann.picture('phone-settings.png');
  await back(3, 'dialog');
  await back(2, '.chat');
  await ann.act('Bob', 'pin');
  await ann.click('full-screen');
  await expect.poll(async () => (await ann.page.locator('.tiles').boundingBox())!.height).toBe(844);
  await back(2, '.room.full');

  await ann.page.goBack();
  await ann.click('confirm-cancel');
  expect(await bob.tiles()).toBe(2);
  await back(1, '.chat');
  await ann.click('confirm');
  await expect.poll(() => bob.tiles(), SOON).toBe(1);
});
