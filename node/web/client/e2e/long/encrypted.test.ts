/** An encrypted meeting's features and refusals, as its users meet them. */
import { expect, inject, onTestFinished, test } from 'vitest';
import { inspect, open, PHONE } from '../access';
import { Guest, LOOKS, newKey, newRoom, SILENT, SOON, useBrowser } from '../guest';
import { startNode } from '../node';

useBrowser();

const [ANN, BOB] = LOOKS.map((look) => ({ ...look, lines: 180 }));

async function meet(ann: Guest, bob: Guest): Promise<void> {
  await Promise.all([ann.sees('Bob', BOB!.hue), bob.sees('Ann', ANN!.hue), ann.hears('Bob', BOB!.tone), bob.hears('Ann', ANN!.tone)]);
}

test('screens, a latecomer, private messages, edits and a leave', async () => {
  const [room, hash] = [newRoom(), newKey()];
  const ann = await Guest.in(room, 'Ann', { hash: `${hash}&config.videoQuality.codecPreferenceOrder=["AV1"]`, look: ANN! });
  await ann.write('before Bob');
  await ann.reads('before Bob');
  const bob = await Guest.in(room, 'Bob', { hash, look: BOB! });
  await bob.write('at once');
  await ann.reads('at once');
  await meet(ann, bob);
  for (const guest of [ann, bob]) await guest.click('camera');
  await bob.click('share');
  const cid = await Guest.in(room, 'Cid', { hash: `${hash}&${SILENT}` });
  for (const guest of [ann, cid]) await guest.sees("Bob's screen", undefined, { x: 0.9, y: 0.3 });
  await bob.click('share');

  await bob.click('chat-menu');
  await bob.click('do-edit');
  await bob.page.fill('[data-testid=chat-edit-input]', 'at last');
  await bob.click('chat-edit-save');
  await ann.reads('at last');
  await ann.page.selectOption('[data-testid=chat-to]', { label: 'Bob, privately' });
  await ann.write('only for Bob');
  await bob.reads('only for Bob');
  await bob.click('chat-menu');
  await bob.click('do-delete');
  await bob.click('confirm');
  await ann.shows('chat-removed');
  await cid.openChat();
  expect([await bob.page.getByTestId('chat-body').allTextContents(), await cid.page.getByTestId('chat-body').count()]).toEqual([['only for Bob'], 0]);

  await cid.click('leave');
  await ann.page.waitForSelector(ann.tile('Cid'), { state: 'detached' });
  await bob.page.selectOption('[data-testid=chat-to]', '');
  await bob.write('under the new key');
  await ann.reads('under the new key');
  for (const guest of [ann, bob]) await guest.click('camera');
  await meet(ann, bob);
});

test('the lobby, a breakout room, a reload and a restart', async () => {
  const node = await startNode();
  onTestFinished(node.stop);
  const room = newRoom();
  const visit = { site: node.origin, hash: newKey() };
  const ann = await Guest.in(room, 'Ann', { ...visit, look: ANN! });
  await open(ann, 'host');
  await ann.click('lobby');
  await ann.page.waitForSelector('[data-testid=lobby]:checked[aria-busy=false]');
  const bob = await Guest.at('Bob', { ...visit, room, look: BOB! });
  await bob.click('join');
  await ann.page.click('[data-notice=lobby] [data-testid=notice-action]');
  await meet(ann, bob);

  await open(ann, 'breakout');
  await ann.click('breakout-add');
  await ann.page.fill('[data-testid=prompt-input]', '1');
  await ann.click('prompt-submit');
  await ann.click('breakout-assign');
  await ann.page.click('[data-testid=breakout-room][aria-label="Room 1"] [data-testid=breakout-join]');
  for (const guest of [ann, bob]) await guest.shows('breakout-name', 'Room 1');
  await meet(ann, bob);
  expect(await ann.page.getByTestId('breakout-broadcast').count()).toBe(0);
  await bob.page.reload();
  await bob.click('join');
  await bob.shows('breakout-name', 'Room 1');
  await meet(ann, bob);
  await ann.click('breakout-recall');
  for (const guest of [ann, bob]) await guest.shows('breakout-name', 'Main room');
  await meet(ann, bob);

  const before = await bob.page.locator(bob.tile('Ann')).getAttribute('data-endpoint');
  await node.restart();
  await bob.page.waitForSelector(`${bob.tile('Ann')}:not([data-endpoint="${before}"])`);
  await meet(ann, bob);
  await ann.write('still here');
  await bob.reads('still here');
  // Browsers log every socket that is refused while the node is down.
  for (const { complaints } of [ann, bob]) expect(complaints.splice(0).filter((text) => !text.includes('WebSocket connection'))).toEqual([]);
});

test('a link without the right key says why, and the whole link then works in the same tab', async () => {
  const [room, key] = [newRoom(), newKey()];
  const ann = await Guest.at('Ann', { room, hash: `${key}&${SILENT}`, viewport: PHONE });
  await ann.shows('encrypted-note');
  await inspect(ann, 'encrypted-prejoin');
  await ann.click('join');
  await ann.joined();
  await inspect(ann, 'encrypted-room');
  await ann.click('encrypted');
  await inspect(ann, 'encrypted-dialog');

  const bob = await Guest.at('Bob', { room, hash: SILENT, viewport: PHONE });
  const go = (hash: string) => bob.page.goto(`${inject('origin')}/${room}#${hash}&${SILENT}`);
  await bob.click('join');
  await bob.shows('ending', 'This meeting is encrypted; ask for the whole link.');
  await go(newKey());
  await bob.click('join');
  await bob.shows('ending', 'another key');
  await go(key.slice(0, -1));
  await bob.shows('cannot-encrypt', 'missing or damaged');
  await inspect(bob, 'encrypted-damaged');
  await go(key);
  await bob.click('join');
  await bob.joined();

  const unfit = await Guest.at('Cid', { room, hash: key, script: () => void Reflect.deleteProperty(window, 'RTCRtpScriptTransform') });
  await unfit.shows('cannot-encrypt', 'This browser cannot encrypt meetings.');
  const clear = newRoom();
  await Guest.in(clear, 'Dee', { hash: SILENT });
  const late = await Guest.at('Eve', { room: clear, hash: `${key}&${SILENT}` });
  await late.click('join');
  await late.shows('ending', 'already running without encryption');
});

test('chat gets its keys by XMPP if the bridge channel stays silent', async () => {
  const [room, hash] = [newRoom(), `${newKey()}&${SILENT}`];
  const script = (): void => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (this: WebSocket, data: string) {
      if (!this.url.includes('/colibri-ws')) send.call(this, data);
    };
  };
  const ann = await Guest.in(room, 'Ann', { hash });
  const bob = await Guest.in(room, 'Bob', { hash, script });
  await bob.write('by the slow way');
  await ann.reads('by the slow way');
});

test('audio on an SSRC that the node has not announced is not decoded', async () => {
  const [room, hash] = [newRoom(), `${newKey()}&config.startWithVideoMuted=true`];
  const misnumber = (): void => {
    const { parse } = JSON;
    JSON.parse = (text: string) => parse(text.includes('"AudioSourcesMap"') ? text.replace(/"ssrc":\d+/g, '"ssrc":1') : text) as unknown;
  };
  await Guest.in(room, 'Ann', { hash, look: ANN! });
  const bob = await Guest.in(room, 'Bob', { hash, script: misnumber });
  await bob.page.waitForSelector(`${bob.tile('Ann')} audio`, { state: 'attached' });
  const packets = (type: string) =>
    bob.page.evaluate(async (of) => {
      let count = 0;
      (await window.connection.getStats()).forEach((one: RTCInboundRtpStreamStats) => (count += one.type === of ? (one.packetsReceived ?? 0) : 0));
      return count;
    }, type);
  await expect.poll(() => packets('transport'), SOON).toBeGreaterThan((await packets('transport')) + 200);
  expect(await packets('inbound-rtp')).toBe(0);
});
