import { expect, test } from 'vitest';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';

useBrowser();

test('a weak connection is announced above the videos, and suspended video is replaced by initials', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { look: LOOKS[0]! });
  const bob = await Guest.in(room, 'Bob Ray', { look: LOOKS[1]! });
  await Promise.all([ann.sees('Bob Ray', LOOKS[1]!.hue), bob.sees('Ann', LOOKS[0]!.hue)]);
  const endpoint = (await ann.page.getAttribute(ann.tile('Bob Ray'), 'data-endpoint'))!;

  await ann.told({ colibriClass: 'ConnectionStats', estimatedDownlinkBandwidth: 200_000, suspendedSources: [`${endpoint}-v0`] });
  await ann.page.waitForSelector(`${ann.tile('Bob Ray')} .avatar`);
  expect(await ann.page.isVisible(`${ann.tile('Bob Ray')} video`)).toBe(false);
  expect(await ann.page.textContent(`${ann.tile('Bob Ray')} .caption`)).toContain('Video paused');
  const words = ann.page.locator('[data-testid=weak] p');
  await words.waitFor();
  expect(await words.textContent()).toBe('Your connection is weak: video is reduced or paused, audio continues');
  await ann.hears('Bob Ray', LOOKS[1]!.tone);
  const [below, tiles] = [await words.boundingBox(), await ann.page.locator('.tile').evaluateAll((all) => all.map((tile) => tile.getBoundingClientRect().top))];
  expect(below!.y + below!.height).toBeLessThanOrEqual(Math.min(...tiles));
  expect(await ann.violations()).toEqual([]);
  await ann.picture('weak.png');

  await bob.told({ colibriClass: 'EndpointStats', from: (await bob.page.getAttribute(bob.tile('Ann'), 'data-endpoint'))!, packetLoss: { upload: 20 } });
  await bob.page.waitForSelector(`${bob.tile('Ann')} .weak`);
  expect(await bob.page.textContent('[data-testid=weak]')).toBe('Ann has a weak connection');
  await bob.picture('weak-other.png');

  await ann.told({ colibriClass: 'ConnectionStats', estimatedDownlinkBandwidth: 20_000_000 });
  await ann.sees('Bob Ray', LOOKS[1]!.hue);
  await words.waitFor({ state: 'detached' });
});
