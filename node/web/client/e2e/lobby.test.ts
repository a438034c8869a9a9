import { expect, test } from 'vitest';
import { choose, inspect, open, openMenu, PHONE, press } from './access';
import { Guest, newRoom, SILENT, useBrowser } from './guest';

useBrowser();

const visit = { viewport: PHONE, hash: SILENT };

async function knock(guest: Guest): Promise<void> {
  await guest.click('join');
  await guest.shows('lobby-waiting');
}

async function knockAgain(guest: Guest): Promise<void> {
  await guest.page.reload();
  await knock(guest);
}

test('guests wait in the lobby until the host admits them, denies them or ends the meeting', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', visit);
  await open(ann, 'host');
  await press(ann, 'lobby');
  await ann.page.waitForSelector('[data-testid=lobby]:checked[aria-busy=false]');
  await inspect(ann, 'host-controls');
  await ann.page.keyboard.press('Escape');
  await ann.page.waitForSelector('[data-testid=more]:focus');

  const bob = await Guest.at('Bob', { ...visit, room, colorScheme: 'dark' });
  await knock(bob);
  await inspect(bob, 'lobby-guest');
  await ann.notice('Bob is waiting in the lobby.');
  await inspect(ann, 'lobby-notice');
  await press(bob, 'lobby-cancel');
  await bob.shows('ending', 'You left the meeting.');
  await ann.lacks('notice-action');

  await knockAgain(bob);
  const cid = await Guest.at('Cid with a name that is too long for the list', { ...visit, room });
  await knock(cid);
  await ann.notice('2 people are waiting in the lobby.');
  await press(ann, 'notice-action');
  await ann.shows('lobby-guest', 'Cid');
  await inspect(ann, 'lobby-list');
  await press(ann, 'lobby-deny', 'li:nth-child(2)');
  await cid.shows('ending', 'A moderator declined your request to join.');
  await ann.page.waitForSelector('.participants h2:focus');
  await knockAgain(cid);
  await press(ann, 'lobby-admit-all');
  await Promise.all([bob.joined(), cid.joined(), ann.lacks('lobby-guest')]);

  // An admitted guest passes the lobby after a reload, but not after leaving.
  await bob.page.reload();
  await bob.click('join');
  await bob.joined();
  await cid.click('leave');
  await cid.shows('ending');
  await knockAgain(cid);
  await ann.shows('lobby-guest', 'Cid');

  await openMenu(ann, 'leave');
  await inspect(ann, 'leave');
  await choose(ann, 'end');
  await press(ann, 'confirm');
  for (const guest of [ann, bob, cid]) await guest.shows('ending', 'The meeting was ended.');
  expect(await bob.page.getByTestId('ending').textContent()).toBe('The meeting was ended.');
});
