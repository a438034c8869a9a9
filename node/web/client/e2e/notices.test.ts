import { expect, test } from 'vitest';
import { Guest, LOOKS, newRoom, SOON, useBrowser } from './guest';

useBrowser();

const QUIET = 'config.startWithAudioMuted=true&config.startWithVideoMuted=true';

/** Runs in the page: records the sounds that play. */
function keepTones(): void {
  const tones: string[] = [];
  addEventListener('playing', ({ target }) => tones.push((target as HTMLElement).dataset['tone'] ?? ''), true);
  Object.assign(window, { tones });
}
const tones = ({ page }: Guest): Promise<string[]> => page.evaluate(() => (window as unknown as { tones: string[] }).tones.filter(Boolean));

test('arrivals, hands and messages are shown, heard and counted in the title; names change and moderators lower hands', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: QUIET, script: keepTones });
  const bob = await Guest.in(room, 'Bob', { hash: QUIET });
  await ann.notice('Bob joined.');
  await expect.poll(() => tones(ann), SOON).toEqual(['arrival']);
  await bob.more('rename');
  await bob.page.fill('[data-testid=rename]', '<b>Bo</b>');
  await bob.page.keyboard.press('Enter');
  await bob.click('hand');
  await ann.notice('<b>Bo</b> raised a hand.');
  await expect.poll(() => tones(ann), SOON).toEqual(['arrival', 'hand']);
  await bob.write('May I?');
  await ann.notice('<b>Bo</b> wrote: May I?');
  await expect.poll(() => tones(ann), SOON).toEqual(['arrival', 'hand', 'message']);
  expect(await ann.page.title()).toBe(`✋ (1) ${room} · Atoll`);
  expect(await ann.violations()).toEqual([]);
  await ann.picture('notices.png');
  await ann.reads('May I?');
  expect(await ann.page.locator('[data-notice=message]').count()).toBe(0);

  await Promise.all([ann.bridged(), bob.bridged()]);
  await ann.act('<b>Bo</b>', 'lower-hand');
  await bob.notice('Ann lowered your hand.');
  await expect.poll(() => ann.page.title(), SOON).toBe(`${room} · Atoll`);

  await ann.settings((page) => page.uncheck('[data-testid=sounds]'));
  const cid = await Guest.in(room, 'Cid', { hash: QUIET });
  await cid.bridged();
  await Promise.all([bob.click('hand'), cid.click('hand')]);
  await ann.click('people');
  await expect.poll(() => ann.page.locator('.participants .hand').count(), SOON).toBe(2);
  // Only a moderator is obeyed. The reaction shows that the message before it has arrived.
  await bob.page.evaluate(() => {
    const channel = (window as unknown as { sockets: WebSocket[] }).sockets.findLast(({ url }) => url.includes('/colibri-ws'))!;
    for (const msgPayload of [{ name: 'lower-hand-message' }, { name: 'endpoint-reaction', reactions: ['like'] }]) channel.send(JSON.stringify({ colibriClass: 'EndpointMessage', to: '', msgPayload }));
  });
  await cid.page.waitForSelector('[data-reaction]');
  expect(await cid.page.getAttribute('[data-testid=hand]', 'aria-pressed')).toBe('true');
  await ann.page.press('[data-testid=lower-hands]', 'Enter');
  await expect.poll(() => bob.page.locator('.hand').count(), SOON).toBe(0);
  expect(await tones(ann)).toHaveLength(3);
});

test('whoever joins a large room is muted, and is told so when speaking', async () => {
  const room = newRoom();
  const hash = 'config.startAudioMuted=1&config.startWithVideoMuted=true';
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash, look: LOOKS[1]! });
  await bob.notice('You joined muted');
  await bob.hears('Ann', LOOKS[0]!.tone);
  await bob.notice('Are you talking? You are muted.');
  expect(await ann.receives('audio')).toBe(0);
  await bob.click('mute');
  await ann.hears('Bob', LOOKS[1]!.tone);

  await bob.page.reload();
  await bob.click('join');
  await bob.bridged();
  await ann.hears('Bob', LOOKS[1]!.tone);
});

test('a second tab is warned of echo', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: QUIET });
  const again = await Guest.at('Ann', { room, hash: QUIET, beside: ann });
  await again.notice('already in this meeting in another tab');
  expect(await again.violations()).toEqual([]);
  expect(await ann.page.locator('[data-notice=other-tab]').count()).toBe(0);
});

test('a browser that cannot take part is told so before joining', async () => {
  for (const [script, reason] of [
    [() => void Reflect.deleteProperty(window, 'RTCPeerConnection'), 'WebRTC is missing'],
    [() => void Reflect.deleteProperty(URL, 'canParse'), 'too old'],
  ] as const) {
    const ann = await Guest.at('Ann', { room: newRoom(), script });
    expect(await ann.page.innerText('[data-testid=unsupported]')).toContain(reason);
    expect(await ann.violations()).toEqual([]);
  }
});
