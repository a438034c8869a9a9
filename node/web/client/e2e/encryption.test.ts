import { expect, test } from 'vitest';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';

useBrowser();

test('an encrypted meeting from the start page carries audio, video and chat, and the node gets neither secret nor text', async () => {
  const room = newRoom();
  const ann = await Guest.at('', { look: { ...LOOKS[0]!, lines: 180 } });
  const sent: string[] = [];
  ann.page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(String(payload))));
  await ann.page.fill('[data-testid=room-name]', room);
  await ann.click('open-encrypted');
  await ann.shows('encrypted-note');
  await ann.page.fill('[data-testid=name]', 'Ann');
  await ann.click('join');
  const { hash } = new URL(await ann.page.inputValue('[data-testid=invite-link]'));
  expect(hash).toMatch(/^#key=[\w-]{43}$/);

  const bob = await Guest.in(room, 'Bob', { hash: hash.slice(1), look: { ...LOOKS[1]!, lines: 180 } });
  await Promise.all([ann.sees('Bob', LOOKS[1]!.hue), bob.sees('Ann', LOOKS[0]!.hue), bob.hears('Ann', LOOKS[0]!.tone)]);
  expect(await bob.page.evaluate(() => window.connection.getTransceivers().every(({ direction, sender, receiver }) => (direction === 'sendonly' ? sender : receiver).transform !== null))).toBe(true);
  await ann.write('meet at the wreck');
  await Promise.all([ann.reads('meet at the wreck'), bob.reads('meet at the wreck')]);

  const seenByNode = [...sent, ...ann.requests.map((request) => request.url())].join('\n');
  expect(seenByNode).toContain('<encrypted');
  expect(seenByNode).not.toContain('wreck');
  expect(seenByNode).not.toContain(hash.slice('#key='.length));
});
