import { expect, test } from 'vitest';
import { tabTo } from './access';
import { Guest, newRoom, useBrowser } from './guest';

useBrowser();

test('everything goes by keyboard alone, and where it is can be seen', async () => {
  const room = newRoom();
  const other = await Guest.in(room, 'Other');
  const ann = await Guest.at('');
  const { keyboard } = ann.page;

  await tabTo(ann, '[data-testid=room-name]');
  await keyboard.type(room);
  await keyboard.press('Enter');
  await ann.page.waitForSelector('[data-testid=join]');
  await tabTo(ann, '[data-testid=name]');
  await keyboard.type('Ann');
  await tabTo(ann, '[data-testid=pick-microphone]');
  await tabTo(ann, '[data-testid=join]');
  await keyboard.press('Enter');
  await ann.joined();
  await other.page.waitForSelector(other.tile('Ann'));
  await ann.page.waitForSelector(ann.tile('Other'));

  await tabTo(ann, '[data-testid=mute]');
  await keyboard.press('Space');
  await other.page.waitForSelector(`${other.tile('Ann')}[data-audio-muted]`);

  await tabTo(ann, '[data-testid=more]');
  await keyboard.press('Enter');
  await ann.page.waitForSelector('[data-testid=do-devices]:focus');
  await keyboard.press('Enter');
  await ann.page.waitForSelector('dialog[open]');
  await keyboard.press('Escape');
  await ann.page.waitForSelector('dialog[open]', { state: 'detached' });

  await tabTo(ann, '[data-testid=menu]');
  await keyboard.press('Enter');
  await ann.page.waitForSelector('.menu:popover-open');
  await keyboard.press('ArrowUp');
  await keyboard.press('Home');
  await keyboard.press('Enter');
  await ann.page.waitForSelector('[data-testid=chat-input]:focus');
  await keyboard.type('by keys');
  await keyboard.press('Enter');
  await other.reads('by keys');
  await keyboard.press('Escape');
  await ann.page.waitForSelector('.chat', { state: 'detached' });

  await tabTo(ann, '[data-testid=leave]');
  await keyboard.press('Enter');
  await ann.page.waitForSelector('text=You left the meeting.');
  await expect.poll(() => other.tiles()).toBe(1);
  await tabTo(ann, '[data-testid=rejoin]');
});
