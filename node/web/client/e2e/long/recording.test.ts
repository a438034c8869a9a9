import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { enter, inspect, open, PHONE } from '../access';
import { Guest, LOOKS, newRoom, SILENT, SOON, useBrowser } from '../guest';
import { freePort, startNode } from '../node';

useBrowser();

const ffmpeg = execFileSync('sh', ['-c', 'command -v ffmpeg || true'], { encoding: 'utf8' }).trim();

async function recordingNode(...flags: string[]): ReturnType<typeof startNode> {
  const node = await startNode('--recordings', '{data}/recordings', ...flags);
  onTestFinished(node.stop);
  return node;
}

async function choose(host: Guest, action: string): Promise<void> {
  await host.more(action);
  await host.click('confirm');
}

/** Returns the codec and the height of each video stream that a guest encodes or decodes within a second. */
function videos({ page }: Guest): Promise<string[]> {
  return page.evaluate(async () => {
    type Stream = RTCOutboundRtpStreamStats & RTCInboundRtpStreamStats;
    const frames = (stream?: Stream): number => stream?.framesEncoded ?? stream?.framesDecoded ?? 0;
    const before = await window.connection.getStats();
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    const after = await window.connection.getStats();
    const moving = ([...after.values()] as Stream[]).filter((stream) => frames(stream) > frames(before.get(stream.id) as Stream));
    return moving.map(({ codecId, frameHeight }) => `${(after.get(codecId!) as { mimeType: string }).mimeType.slice('video/'.length)} ${frameHeight}`).sort();
  });
}

test.each(['VP9', 'AV1', 'H264'])('camera and screen change from %s to VP8 while the meeting is recorded', async (codec) => {
  const node = await recordingNode('--client', JSON.stringify({ videoQuality: { codecPreferenceOrder: [codec, 'VP8'] } }));
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { site: node.origin, hash: SILENT });
  const bob = await Guest.in(room, 'Bob', { site: node.origin, look: LOOKS[1]! });
  await ann.act('Bob', 'pin');
  const receives = (...streams: unknown[]) => expect.poll(() => videos(ann), SOON).toEqual(streams);
  await receives(`${codec} 360`);
  const connection = await bob.page.evaluateHandle(() => window.connection);
  await choose(ann, 'start-recording');
  await receives('VP8 360');
  await expect.poll(() => videos(bob), SOON).toEqual(['VP8 180', 'VP8 360']);
  await bob.click('share');
  await receives(expect.stringContaining('VP8'), expect.stringContaining('VP8'));
  await choose(ann, 'stop-recording');
  await receives(expect.stringContaining(codec), expect.stringContaining(codec));
  expect(await connection.evaluate((first) => first === window.connection)).toBe(true);
});

test('a guest who already waits is asked after the lobby, and the mark follows full screen, breakout rooms and a restart', async () => {
  const node = await recordingNode('--lobby', '*');
  const visit = { room: newRoom(), site: node.origin, hash: SILENT, viewport: PHONE };
  const ann = await Guest.in(visit.room, 'Ann', { ...visit, hash: '' });
  const bob = await Guest.at('Bob', visit);
  await bob.click('join');
  await ann.notice('Bob is waiting in the lobby.');
  await choose(ann, 'start-recording');
  await ann.notice('Ann started recording the meeting.');
  await ann.page.waitForFunction(() => window.connection?.connectionState === 'connected');
  await ann.shows('invite-link');

  await ann.page.click('[data-notice=lobby] [data-testid=notice-action]');
  await bob.shows('consent');
  await ann.lacks('lobby-count');
  await bob.click('consent-join');
  await bob.notice('This meeting is being recorded.');
  await bob.act('Ann', 'pin');
  await bob.click('full-screen');
  await bob.page.waitForSelector('.room.full.idle');
  await bob.picture('recording-full-screen.png');
  const onTop = await bob.page.getByTestId('recording-mark').evaluate((mark: HTMLElement) => {
    const { x, y, width, height } = mark.getBoundingClientRect();
    mark.style.pointerEvents = 'auto';
    return mark.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  });
  expect(onTop).toBe(true);

  await open(ann, 'breakout');
  await ann.click('breakout-add');
  await enter(ann, 'prompt-input', '1');
  await ann.click('breakout-assign');
  await bob.lacks('recording-mark');
  await expect.poll(() => ann.page.getByTestId('breakout-person').count(), SOON).toBe(2);
  await ann.click('breakout-recall');
  await bob.notice('This meeting is being recorded.');
  await bob.shows('recording-mark');

  const before = await bob.page.locator('.tile[data-local]').getAttribute('data-endpoint');
  await node.restart();
  await bob.page.waitForSelector(`.tile[data-local]:not([data-endpoint="${before}"])`, { state: 'attached' });
  await Promise.all([ann, bob].map((guest) => guest.page.waitForSelector('[data-testid=reconnecting]', { state: 'detached' })));
  await bob.shows('recording-mark');
  await choose(ann, 'stop-recording');
  await bob.lacks('recording-mark');
  await ann.more('recordings');
  await inspect(ann, 'recording-links');
  expect(await ann.page.getByTestId('recording-link').count()).toBe(1);
  for (const { complaints } of [ann, bob]) expect(complaints.splice(0).filter((text) => !text.includes('WebSocket connection'))).toEqual([]);
});

test('a site records through its frame, where a latecomer is asked', async () => {
  const node = await recordingNode();
  const room = newRoom();
  const framed = async (name: string) => {
    const guest = await Guest.at('', { site: node.origin, room: '' });
    await guest.page.route('**/site', (route) => route.fulfill({ contentType: 'text/html', body: '<link rel="icon" href="data:,"><body>' }));
    await guest.page.goto(`${node.origin}/site`);
    await guest.page.addScriptTag({ url: '/external_api.js' });
    await guest.page.evaluate(([roomName, displayName]) => {
      const { JitsiMeetExternalAPI } = window as unknown as { JitsiMeetExternalAPI: new (domain: string, options: object) => Window['api'] };
      window.api = new JitsiMeetExternalAPI(location.host, { roomName, noSSL: true, height: 600, userInfo: { displayName }, configOverwrite: { prejoinConfig: { enabled: false } } });
      window.events = [];
      for (const event of window.api['getSupportedEvents']!() as string[]) window.api['on']!(event, (fields: object) => window.events.push({ ...fields, name: event }));
    }, [room, name]);
    return { page: guest.page, gets: (event: string, fields: object) => expect.poll(() => guest.page.evaluate(() => window.events), SOON).toContainEqual(expect.objectContaining({ name: event, ...fields })) };
  };
  const ann = await framed('Ann');
  await ann.page.evaluate(() => window.api['startRecording']!({ mode: 'file' }));
  await ann.gets('recordingStatusChanged', { on: true, mode: 'file' });
  await ann.gets('recordingLinkAvailable', { link: expect.stringContaining(`${node.origin}/static/recording.html#`), ttl: expect.closeTo(7 * 86_400_000, -6) });
  const bob = await framed('Bob');
  await bob.gets('recordingConsentDialogOpen', { open: true });
  await bob.page.frameLocator('iframe').getByTestId('consent-join').click();
  await bob.gets('recordingStatusChanged', { on: true });
  expect(await bob.page.evaluate(() => window.api['getNumberOfParticipants']!())).toBe(2);
  await ann.page.evaluate(() => window.api['stopRecording']!('file'));
  await bob.gets('recordingStatusChanged', { on: false, mode: 'file' });
});

test.skipIf(ffmpeg === '')('a stream that is refused or fails says so, and the player waits for the recording and its MP4', async () => {
  const closed = `127.0.0.1:${await freePort()}`;
  const node = await recordingNode('--ffmpeg', ffmpeg, '--stream-hosts', closed);
  const ann = await Guest.in(newRoom(), 'Ann', { site: node.origin, viewport: PHONE });
  await choose(ann, 'start-recording');
  await ann.notice('Ann started recording the meeting.');
  await ann.more('start-livestreaming');
  await inspect(ann, 'recording-stream');
  await enter(ann, 'prompt-input', `rtmp://127.0.0.1:${await freePort()}/live/key`);
  await ann.notice('The live stream could not be started. This server does not allow streaming to 127.0.0.1');
  await ann.more('start-livestreaming');
  await enter(ann, 'prompt-input', `rtmp://${closed}/live/key`);
  await ann.page.locator('[data-notice=livestreaming]', { hasText: /has failed|could not be started/ }).waitFor();

  await ann.more('recordings');
  const viewer = await Guest.at('', { site: node.origin, room: (await ann.page.getByTestId('recording-link').inputValue()).slice(node.origin.length + 1) });
  await viewer.shows('playback-status', 'still being recorded');
  await ann.click('recordings-done');
  await choose(ann, 'stop-recording');
  expect((await viewer.download(() => viewer.click('download-webm'))).slice(0, 64)).toContain('webm');
  expect((await viewer.download(() => viewer.click('download-mp4'))).slice(4, 8)).toBe('ftyp');
  expect(viewer.requests.map((request) => request.headers()['referer'] ?? '').join('')).toBe('');

  // A browser that cannot play the WebM gets the MP4, for which the page waits.
  let made = false;
  await viewer.page.route('**/video.webm', (route) => route.fulfill({ contentType: 'video/webm', body: 'no video' }));
  await viewer.page.route('**/video.mp4', (route) => (made ? route.continue() : route.fulfill({ status: 202 })));
  await viewer.page.reload();
  await viewer.shows('playback-wait', 'being prepared');
  made = true;
  await viewer.page.waitForFunction(() => [...document.querySelectorAll('video')].some(({ currentSrc, videoWidth }) => currentSrc.endsWith('.mp4') && videoWidth > 0));
});

test('the player skips a frame at which the browser stops', async () => {
  const store = await mkdtemp(join(tmpdir(), 'atoll-store-'));
  onTestFinished(() => rm(store, { recursive: true, force: true }));
  const node = await startNode('--recordings', store);
  onTestFinished(node.stop);
  const ann = await Guest.in(newRoom(), 'Ann', { site: node.origin });
  await choose(ann, 'start-recording');
  await ann.page.waitForFunction(async () => [...((await window.connection?.getStats())?.values() ?? [])].some(({ keyFramesEncoded }) => keyFramesEncoded > 0));
  await ann.page.waitForTimeout(30_000); // the length of the recording, which has a keyframe every 10 s
  await choose(ann, 'stop-recording');
  await ann.more('recordings');
  const link = await ann.page.getByTestId('recording-link').inputValue();
  const stored = async (): Promise<string | undefined> => (await readdir(store, { recursive: true })).find((name) => name.endsWith('.webm'));
  await expect.poll(stored, SOON).toBeDefined();

  const path = join(store, (await stored())!);
  const file = await readFile(path);
  const startCode = file.indexOf(Buffer.from([0x9d, 0x01, 0x2a]), Math.floor(file.length / 5));
  await writeFile(path, file.fill(0, startCode, startCode + 3));

  await ann.page.goto(link);
  await ann.page.locator('video').evaluate((video: HTMLVideoElement) => {
    video.addEventListener('error', () => video.setAttribute('data-failed', ''));
    video.defaultPlaybackRate = video.playbackRate = 4;
    return video.play();
  });
  await ann.page.waitForFunction(() => document.querySelector('video[data-failed]') !== null && document.querySelector('video')!.ended);
  expect(await ann.page.getByText('The video cannot be played').count()).toBe(0);
});
