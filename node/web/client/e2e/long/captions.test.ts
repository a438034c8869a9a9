import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { inspect, PHONE } from '../access';
import { startCluster } from '../cluster';
import { embed, serveSite } from '../embedder';
import { Guest, LOOKS, newKey, newRoom, SILENT, SOON, useBrowser, type Visit } from '../guest';
import { freePort, startBinary, startNode, type Node } from '../node';
import { serve } from '../server';
import { startSpeechServer, type SpeechServer } from '../speech';
import { arrive, join, panel } from '../story';

interface Result {
  message_id: string;
  is_interim: boolean;
  participant: { id: string };
  transcript: [{ text: string }];
}

declare global {
  interface Window {
    sockets: WebSocket[];
    /** the captions that a client has got */
    results: Result[];
    /** all that the page has given to screen readers */
    announced: string[];
    /** set by the lab's stock.html */
    stock: {
      endpoint: string;
      events: { what: string }[];
      conference: { on(event: string, listener: (from: string, result: Result) => void): void };
    };
    JitsiMeetJS: { events: { conference: Record<string, string> } };
  }
}

useBrowser();
vi.setConfig({ testTimeout: 280_000 });

const LIBRARY = process.env['ATOLL_LAB_STOCK'];
const VOICE = 'config.startWithVideoMuted=true';
const MARKUP = '<img src=x onerror=alert(1)> &amp; <b>bold</b>';

const enter = async (node: Node, name: string, visit: Visit): Promise<Guest> => join(await arrive(node, name, visit));
const speaker = (room: string, index: number): Visit => ({ room, hash: VOICE, look: LOOKS[index]! });
/** Pages load faster while nobody speaks. */
const muted = (room: string, index: number): Visit => ({ ...speaker(room, index), hash: SILENT });
const endpointOf = async ({ page }: Guest): Promise<string> =>
  (await page.getAttribute('.tile[data-local]', 'data-endpoint'))!;

async function startCaptions(host: Guest): Promise<void> {
  await panel(host, 'captions');
  await host.click('captions-start');
  await host.click('confirm');
}

async function appoint(host: Guest, name: string): Promise<void> {
  await panel(host, 'captions');
  await host.click('caption-settings');
  await host.page.getByTestId('typist-choice').selectOption({ label: name });
  await host.click('typist-appoint');
  await host.shows('typist', name);
}

async function type({ page }: Guest, line: string): Promise<void> {
  await page.getByTestId('caption-input').fill(line);
  await page.getByTestId('caption-input').press('Enter');
}

/** Returns the final captions in the open transcript. @param from endpoint id */
function transcript({ page }: Guest, from?: string): Promise<string[]> {
  const entries = `[data-testid=transcript-entry]${from ? `[data-from="${from}"]` : ''}`;
  return page.locator(`${entries} [data-testid=caption-text]:not([data-interim])`).allTextContents();
}

/** Keeps the captions that arrive on the bridge channel, and what enters the live region. */
async function listen(guest: Guest): Promise<void> {
  await guest.bridged();
  await guest.page.evaluate(() => {
    [window.results, window.announced] = [[], []];
    window.sockets
      .findLast(({ url }) => url.includes('/colibri-ws'))!
      .addEventListener('message', ({ data }) => {
        const { from, msgPayload } = JSON.parse(data as string) as { from?: string; msgPayload: Result };
        if (from === 'transcriber') window.results.push(msgPayload);
      });
    const seen = new WeakMap<Element, string>();
    new MutationObserver(() => {
      for (const line of document.querySelectorAll('[data-testid=captions-told] p')) {
        if (seen.get(line) !== line.textContent) window.announced.push(line.textContent);
        seen.set(line, line.textContent);
      }
    }).observe(document.body, { childList: true, characterData: true, subtree: true });
  });
}

async function resultsOf({ page }: Guest, from: string): Promise<{ text: string; final: boolean }[]> {
  const all = (await page.evaluate(() => window.results)).filter(({ participant }) => participant.id === from);
  return all
    .map(({ transcript: [{ text }], is_interim }) => ({ text, final: !is_interim }))
    .filter(({ text }) => text !== '');
}

/** Lets two people speak at once, and checks that each listener has got each of the server's answers once and in order. */
async function converse(speech: SpeechServer, speakers: Guest[], listeners: Guest[]): Promise<string[][]> {
  const ids = await Promise.all(speakers.map(endpointOf));
  const finals = async (id: string) =>
    (await resultsOf(listeners[0]!, id)).filter(({ final }) => final).map(({ text }) => text);
  for (const id of ids)
    await expect.poll(async () => (await finals(id)).length, { timeout: 60_000 }).toBeGreaterThan(2);
  await speakers[0]!.picture('captions-laptop.png');
  for (const guest of speakers) await guest.click('mute');
  // The last pieces follow the mute.
  const quiet = { interval: 3_000, ...SOON };
  let seen = -1;
  await expect.poll(() => seen === (seen = speech.answers.length), quiet).toBe(true);
  for (const [index, id] of ids.entries()) {
    const answered = () =>
      speech.answers.map(({ text }) => text).filter((text) => text.startsWith(`${LOOKS[index]!.tone} `));
    for (const listener of listeners) {
      await expect
        .poll(async () => {
          const results = await resultsOf(listener, id);
          return results.at(-1)?.final && results.map(({ text }) => text).join() === answered().join()
            ? 'all'
            : JSON.stringify({ results: await listener.page.evaluate(() => window.results), answers: speech.answers });
        }, SOON)
        .toBe('all');
    }
  }
  return Promise.all(ids.map(finals));
}

test('two speakers at two nodes: asking, the notice, each result once, a forgery, a failing server', async () => {
  const speech = await startSpeechServer();
  const [first, second] = await startCluster(...speech.flags);
  const room = newRoom();
  const ann = await enter(first, 'Ann', speaker(room, 0));
  const bob = await enter(second, 'Bob', { ...speaker(room, 1), viewport: PHONE });
  await panel(bob, 'captions');
  await bob.click('captions-ask');
  await ann.notice('Asking for captions: Bob.');
  await inspect(bob, 'captions-asked');
  for (const guest of [ann, bob]) await listen(guest);
  expect(speech.answers).toEqual([]);
  await startCaptions(ann);
  await bob.notice('Ann started automatic captions.');
  await bob.page.getByTestId('spoken-language').selectOption('de');
  await ann.shows('caption-line', /^Bob660 \d+$/);

  const [ofAnn, ofBob] = await converse(speech, [ann, bob], [ann, bob]);
  const [annId, bobId] = await Promise.all([endpointOf(ann), endpointOf(bob)]);
  for (const guest of [ann, bob])
    expect([await transcript(guest, annId), await transcript(guest, bobId)]).toEqual([ofAnn, ofBob]);
  expect(await ann.page.evaluate(() => window.announced)).toEqual(ofBob!.map((text) => `Bob: ${text}`));
  const language = (tone: number) => speech.answers.findLast(({ text }) => text.startsWith(`${tone} `))!.language;
  expect([language(440), language(660)]).toEqual(['en', 'de']);
  expect(await ann.violations()).toEqual([]);
  await inspect(bob, 'captions-transcript');

  // The reaction follows the forgeries on the same path.
  await bob.page.evaluate((id) => {
    const caption = {
      type: 'transcription-result',
      message_id: 'forged',
      participant: { id },
      transcript: [{ text: 'I resign' }],
    };
    const channel = window.sockets.findLast(({ url }) => url.includes('/colibri-ws'))!;
    for (const claim of [{}, { from: 'transcriber' }, { From: 'transcriber' }]) {
      channel.send(JSON.stringify({ colibriClass: 'EndpointMessage', to: '', msgPayload: caption, ...claim }));
    }
  }, annId);
  await bob.click('react');
  await bob.click('do-like');
  await ann.page.waitForSelector('[data-reaction]', { state: 'attached' });
  expect(await ann.page.textContent('body')).not.toContain('I resign');

  const cid = await enter(second, 'Cid', { room, hash: SILENT, viewport: PHONE, options: { locale: 'ar' } });
  await cid.page.waitForSelector('[data-notice=captions]');
  await cid.shows('captions-mark');
  speech.failing = true;
  await bob.click('mute');
  await ann.shows('caption-problems', 'The speech server is failing. No captions for Bob');
  await ann.shows('caption-gap');
  await inspect(cid, 'captions-failing-arabic');
  speech.failing = false;
  await cid.shows('caption-line', /660/);
  await ann.page.waitForSelector('[data-testid=caption-problems]:empty', { state: 'attached' });

  await ann.click('captions-stop');
  await bob.notice('Automatic captions have stopped.');
  await bob.lacks('captions-mark');
  await bob.click('leave');
  const file = await bob.download(() => bob.click('transcript-download'));
  expect(file).toContain(`[Moderator] Ann\n  > ${ofAnn![0]}\n`);
  expect(file).toContain('[Participant] Bob\n  Some speech is missing here.\n');
});

test.skipIf(!LIBRARY)('lib-jitsi-meet gets each result of two speakers at two nodes once', async () => {
  const speech = await startSpeechServer();
  const site = await serve(({ url }, response) => {
    response.end(readFileSync(url === '/lib-jitsi-meet.js' ? LIBRARY! : '../../../tools/lab/testdata/stock.html'));
  });
  onTestFinished(site.stop);
  const [first, second] = await startCluster('--origins', site.origin, ...speech.flags);
  const room = newRoom();
  const speakers = [await enter(first, 'Ann', muted(room, 0)), await enter(second, 'Bob', muted(room, 1))];
  const sam = await Guest.at('', { site: site.origin, room: `?node=${second.origin}&room=${room}&name=Sam&watch=180` });
  sam.expected = /./;
  await sam.page.waitForFunction(() => window.stock.events.some(({ what }) => what === 'channel open'));
  await sam.page.evaluate(() => {
    window.results = [];
    const event = window.JitsiMeetJS.events.conference['NON_PARTICIPANT_MESSAGE_RECEIVED']!;
    window.stock.conference.on(event, (from, result) => from === 'transcriber' && window.results.push(result));
  });
  await startCaptions(speakers[0]!);
  for (const guest of speakers) await guest.click('mute');
  const finals = await converse(speech, speakers, [sam]);
  for (const [index, guest] of speakers.entries())
    expect(await transcript(speakers[0]!, await endpointOf(guest))).toEqual(finals[index]);
});

test('an encrypted meeting has typed captions only, which the nodes cannot read', async () => {
  const speech = await startSpeechServer();
  const [first, second] = await startCluster(...speech.flags);
  const visit = { room: newRoom(), hash: `${newKey()}&${VOICE}`, viewport: PHONE };
  const ann = await enter(first, 'Ann', visit);
  const bob = await enter(second, 'Bob', visit);
  await Promise.all([listen(ann), bob.bridged()]);
  await panel(ann, 'captions');
  await ann.shows('captions-status', 'typed captions only');
  await appoint(ann, 'Bob');
  expect(await ann.page.locator('[data-testid=captions-start], [data-testid=captioner-create]').count()).toBe(0);
  await ann.page.getByTestId('caption-size').selectOption('large');
  await inspect(ann, 'captions-settings');
  await ann.click('caption-settings-done');
  await ann.click('panel-close');

  await bob.notice('appointed to type captions');
  await bob.click('notice-action');
  await bob.page.getByTestId('caption-input').pressSequentially('Good mor');
  await ann.shows('caption-line', 'BobGood mor');
  await type(bob, 'Good morning');
  await type(bob, `${MARKUP}\u202E!`);
  await type(bob, 'x'.repeat(501));
  await bob.shows('caption-refused', 'at most 500 characters');
  await ann.shows('caption-line', MARKUP);
  await inspect(ann, 'captions-lines-large');
  await inspect(bob, 'captions-typist');
  await ann.click('captions');
  const lines = ['Good morning', `${MARKUP}!`];
  for (const guest of [ann, bob]) await expect.poll(() => transcript(guest), SOON).toEqual(lines);
  expect(await ann.page.evaluate(() => window.announced)).toEqual(lines.map((line) => `Bob: ${line}`));
  expect(await ann.download(() => ann.click('transcript-download'))).toContain(
    `(typed) [Participant] Bob\n  > ${MARKUP}!\n`,
  );
  const onTheWire = await ann.page.evaluate(() => window.results.map(({ transcript: [{ text }] }) => text));
  expect(onTheWire.join('')).toMatch(/^[\w-]{100,}$/);
  expect(speech.answers).toEqual([]);

  await ann.click('caption-settings');
  await ann.click('typist-dismiss');
  await bob.lacks('caption-input');
});

test("a viewer at another node reads speech and a captioner's software", async () => {
  const speech = await startSpeechServer();
  const [first, second] = await startCluster(...speech.flags);
  const ann = await enter(first, 'Ann', { ...speaker(newRoom(), 0), viewport: PHONE });
  await ann.more('broadcast');
  const link = new URL(await ann.page.getByTestId('watch-link').inputValue());
  await ann.click('broadcast-switch');
  await ann.click('broadcast-done');
  const vera = await arrive(second, '', {
    room: `${link.pathname.slice(1)}${link.search}${link.hash}`,
    viewport: PHONE,
  });
  await vera.shows('watch-live');
  await startCaptions(ann);
  await vera.shows('caption-line', /^Ann440 \d+$/);
  await ann.click('mute');

  await ann.click('caption-settings');
  await ann.click('captioner-create');
  const address = ann.page.getByTestId('captioner-link');
  const url = await address.inputValue();
  await inspect(ann, 'captions-captioner');
  const post = async (seq: number): Promise<number> =>
    (await fetch(`${url}&seq=${seq}&lang=en-US`, { method: 'POST', body: MARKUP })).status;
  expect(await post(1)).toBe(200);
  await vera.shows('caption-line', MARKUP);
  await vera.shows('captions-told', MARKUP);
  await inspect(vera, 'watch-captions');
  await vera.click('watch-captions');
  await expect.poll(() => transcript(vera), SOON).toContain(MARKUP);
  await inspect(vera, 'watch-transcript');
  expect(await vera.download(() => vera.click('transcript-download'))).toContain(`\n  > ${MARKUP}\n`);
  await vera.page.setViewportSize({ width: 1280, height: 720 });
  await vera.picture('watch-captions-laptop.png');
  await vera.click('captions-shown');
  await vera.lacks('caption-band');

  await ann.click('captioner-replace-key');
  await ann.click('confirm');
  await expect.poll(() => address.inputValue(), SOON).not.toBe(url);
  expect(await post(2)).toBeGreaterThanOrEqual(400);
});

test('a site starts, hides and stops captions, and gets their text', async () => {
  const [speech, site, port] = [await startSpeechServer(), await serveSite(), await freePort()];
  onTestFinished(site.stop);
  const node = await startNode('--https', `127.0.0.1:${port}`, '--embed', site.origin, ...speech.flags);
  onTestFinished(node.stop);
  const roomName = newRoom();
  const configOverwrite = { prejoinConfig: { enabled: false }, startWithVideoMuted: true, startWithAudioMuted: true };
  const ann = await embed(site.origin, 'Ann', { domain: `localhost:${port}`, roomName, configOverwrite });
  await ann.gets('participantRoleChanged', { role: 'moderator' });
  const bob = await enter(node, 'Bob', speaker(roomName, 1));
  await ann.command('toggleSubtitles');
  await ann.gets('transcribingStatusChanged', { on: true });
  const chunk = {
    language: 'en',
    participant: { id: await endpointOf(bob), name: 'Bob', avatarUrl: '' },
    final: expect.stringMatching(/^660 \d+$/) as unknown,
  };
  await ann.gets('transcriptionChunkReceived', { ...chunk, data: expect.objectContaining(chunk) as unknown });
  await ann.frame.getByTestId('caption-line').first().waitFor();
  await ann.command('setSubtitles', true, false);
  await ann.frame.getByTestId('caption-band').waitFor({ state: 'detached' });
  await ann.frame.getByTestId('captions-mark').waitFor();
  await ann.command('setSubtitles', false);
  await ann.gets('transcribingStatusChanged', { on: false });
  await ann.command('startRecording', { transcription: true });
  await bob.notice('Ann started automatic captions.');
  await ann.command('stopRecording', 'file', true);
  await bob.lacks('captions-mark');
});

test('the page names those at a node without a speech server', async () => {
  const speech = await startSpeechServer('eu');
  const binary = process.env['ATOLL_BIN']!;
  const secret = execFileSync(binary, ['secret'], { encoding: 'utf8' }).trim();
  const mesh = `127.0.0.1:${await freePort()}`;
  const start = async (...flags: string[]): Promise<Node> => {
    const node = await startBinary(binary, ['--secret', secret, '--region', 'eu', '--node-url', '{origin}', ...flags]);
    onTestFinished(node.stop);
    return node;
  };
  const joining = ['--mesh', '127.0.0.1:0', '--join', mesh];
  const first = await start('--mesh', mesh, ...speech.flags);
  const deaf = await start(...joining, '--region', 'us');
  await expect.poll(async () => (await fetch(`${deaf.origin}/config.js`)).text(), SOON).toContain(first.origin);
  const room = newRoom();
  const ann = await enter(first, 'Ann', muted(room, 0));
  const cid = await enter(deaf, 'Cid', muted(room, 2));
  await startCaptions(ann);
  for (const guest of [ann, cid]) await guest.click('mute');
  for (const guest of [ann, cid]) {
    await guest.shows('caption-problems', 'No captions for Cid: their server has no speech recognition.');
    await guest.shows('caption-line', /^Ann440 \d+$/);
  }
  await ann.picture('captions-omissions.png');
  await Promise.all([cid.hears('Ann', LOOKS[0]!.tone), ann.hears('Cid', LOOKS[2]!.tone)]);
  expect(speech.answers.filter(({ text }) => !text.startsWith('440 '))).toEqual([]);
});
