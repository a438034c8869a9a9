import { expect, test } from 'vitest';
import { inspect, PHONE } from './access';
import { Guest, newRoom, SILENT, useBrowser } from './guest';

useBrowser();

test('a moderator keeps a meeting, and the next one waits for the holder of its host link', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: SILENT, viewport: PHONE });
  await ann.more('keep');
  await ann.page.getByTestId('keep-title').fill('Reef <b>Survey</b>');
  await inspect(ann, 'keep-room');
  await ann.click('keep-submit');
  const link = new URL(await ann.page.getByTestId('kept-host-link').inputValue());
  await inspect(ann, 'kept-room');
  await ann.click('kept-done');
  await ann.click('more');
  await ann.shows('do-room-settings');
  await ann.page.keyboard.press('Escape');
  await ann.click('leave');
  await ann.shows('ending');

  const bob = await Guest.at('Bob', { room, hash: SILENT });
  await expect.poll(() => bob.page.title()).toContain('Reef <b>Survey</b>');
  await bob.click('join');
  await bob.shows('host-link-hint');
  await bob.lacks('log-in');

  const cy = await Guest.in(room, 'Cy', { hash: `${SILENT}&${link.hash.slice(1)}`, viewport: PHONE });
  expect([cy.page.url(), await cy.page.content()].join()).not.toContain('host=');
  await bob.joined();
  await cy.more('broadcast');
  await cy.shows('watch-validity', 'Also valid in later meetings');
  await inspect(cy, 'lasting-keys');
  await cy.click('broadcast-switch');
  await cy.click('broadcast-done');
  await bob.shows('broadcast-mark');

  await cy.click('leave');
  await cy.click('do-leave');
  await cy.shows('leave-running', 'being broadcast');
  await inspect(cy, 'leave-running');
  await cy.click('leave-stop');
  await cy.shows('ending');
  await bob.lacks('broadcast-mark');
});
