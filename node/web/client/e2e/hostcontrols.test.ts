import { expect, test } from 'vitest';
import { choose, enter, inspect, open, openMenu, PHONE, press } from './access';
import { Guest, LOOKS, newRoom, SILENT, useBrowser } from './guest';

useBrowser();

async function setRules(host: Guest, ...rules: string[]): Promise<void> {
  await open(host, 'host');
  for (const rule of rules) await press(host, rule);
  await host.page.waitForSelector('[aria-busy=true]', { state: 'detached' });
  await host.page.keyboard.press('Escape');
}

test('a guest is heard only when the host allows it and the guest unmutes; speaking time and attendance are reported', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { viewport: PHONE, hash: SILENT, colorScheme: 'dark' });
  await setRules(ann, 'start-muted-video', 'moderate-audio', 'moderate-desktop');
  const bob = await Guest.in(room, '=Bob', { viewport: PHONE, look: LOOKS[1]! });
  await bob.notice('Everyone joins this meeting with the camera off.');
  await bob.page.waitForSelector('[data-testid=mute][data-locked][aria-pressed=true]');

  await press(bob, 'share');
  await bob.notice('A moderator must allow you to share your screen.');
  await bob.page.keyboard.press('m');
  await bob.notice('A moderator must allow you to unmute. Raise your hand to ask.');
  await inspect(bob, 'locked');
  await press(bob, 'notice-action');
  await ann.page.waitForSelector(`${ann.tile('=Bob')}[data-audio-muted] .hand`);

  await openMenu(ann, 'menu');
  await inspect(ann, 'approvals');
  await choose(ann, 'allow-audio');
  await bob.notice('You may unmute now.');
  expect(await bob.page.getByTestId('mute').getAttribute('aria-pressed')).toBe('true');
  await press(bob, 'notice-action', '[data-notice=allowed-audio]');
  await ann.hears('=Bob', LOOKS[1]!.tone);

  await open(ann, 'speaker-stats');
  await ann.shows('speaker-stat', '=Bob');
  await inspect(ann, 'speaker-stats');
  const file = await ann.download(() => press(ann, 'attendance-csv'));
  expect(file).toMatch(/^\uFEFF"Name",.*\r\n"Ann","20[\d: -]+","",\d+,0\r\n"'=Bob","20[\d: -]+","",\d+,\d+\r\n$/);
  await ann.page.keyboard.press('Escape');

  await openMenu(ann, 'menu');
  await choose(ann, 'revoke-audio');
  await bob.page.waitForSelector('[data-testid=mute][data-locked][aria-pressed=true]');
  await openMenu(ann, 'menu');
  await choose(ann, 'ask-video');
  await bob.notice('A moderator asks you to turn on your camera.');
  await setRules(ann, 'moderate-audio');
  await bob.page.waitForSelector('[data-testid=mute][aria-pressed=true]:not([data-locked])');
});

test('messages are edited and deleted, and the host can keep the chat and the polls to moderators', async () => {
  const room = newRoom();
  const visit = { viewport: PHONE, hash: SILENT };
  const ann = await Guest.in(room, 'Ann', visit);
  const bob = await Guest.in(room, 'Bob', visit);
  const line = (position: number): string => `.line:nth-child(${position})`;
  for (const text of ['Helo', 'Oops', 'Spam']) await bob.write(text);
  await ann.reads('Spam');

  await openMenu(bob, 'chat-menu', line(1));
  await choose(bob, 'edit');
  await bob.shows('chat-edit-input');
  await inspect(bob, 'chat-edit');
  await enter(bob, 'chat-edit-input', 'Hello');
  await ann.reads('Hello');
  await ann.shows('chat-edited');
  for (const [guest, position] of [[bob, 2], [ann, 3]] as const) {
    await openMenu(guest, 'chat-menu', line(position));
    await choose(guest, 'delete');
    await press(guest, 'confirm');
  }
  await ann.shows('chat-removed', 'This message was deleted.');
  await bob.shows('chat-removed', 'A moderator deleted this message.');

  await setRules(ann, 'restrict-chat', 'restrict-polls');
  await bob.shows('chat-restricted', 'Only moderators can write to everyone.');
  await inspect(bob, 'chat-restricted');
  await bob.page.selectOption('[data-testid=chat-to]', { label: 'Ann, privately' });
  await bob.write('May I?');
  await ann.reads('May I?');

  await bob.page.reload();
  await bob.click('join');
  await bob.reads('Hello');
  expect(await bob.page.getByTestId('chat-body').allTextContents()).toEqual(['Hello']);
  await open(bob, 'polls');
  await bob.page.waitForSelector('text=Only moderators can create one.');
});
