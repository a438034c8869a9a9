import { expect, test } from 'vitest';
import { Guest, newRoom, useBrowser } from './guest';

useBrowser();

test('others see raised hands in order, and hear push-to-talk', async () => {
  const room = newRoom();
  const hash = 'config.startWithAudioMuted=true&config.startWithVideoMuted=true';
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash });
  await bob.page.waitForSelector(`${bob.tile('Ann')}[data-audio-muted]`);
  await ann.click('hand');
  await bob.page.waitForSelector(`${bob.tile('Ann')} [aria-label="Hand raised, number 1"]`);
  await bob.click('hand');
  await ann.page.waitForSelector(`${ann.tile('Bob')} [aria-label="Hand raised, number 2"]`);
  await ann.click('hand');
  await bob.page.waitForSelector(`${bob.tile('Bob')} [aria-label="Hand raised, number 1"]`);
  expect(await ann.violations()).toEqual([]);

  // What the mouse pressed last does not take the space bar, nor does what it opened.
  const react = async (): Promise<void> => {
    await ann.click('react');
    await ann.click('do-like');
  };
  const devices = async (): Promise<void> => {
    await ann.more('devices');
    await ann.click('devices-done');
    await ann.page.waitForSelector('dialog', { state: 'detached' });
  };
  for (const press of [() => Promise.resolve(), react, devices]) {
    await press();
    await ann.page.keyboard.down('Space');
    await bob.page.waitForSelector(`${bob.tile('Ann')}:not([data-audio-muted])`);
    await ann.page.keyboard.up('Space');
    await bob.page.waitForSelector(`${bob.tile('Ann')}[data-audio-muted]`);
  }
  expect(await ann.page.locator('[data-testid=hand]').getAttribute('aria-pressed')).toBe('false');
  await ann.page.keyboard.press('v');
  await ann.page.waitForSelector('[data-testid=camera][aria-pressed=false]');
});
