import { renderToString } from 'preact-render-to-string';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { RecordingFiles, type Info } from '../src/playback/api';
import { Playback, Ready } from '../src/playback/page';
import { candidates, Source, type Browser } from '../src/playback/source';
import { Viewing } from '../src/playback/viewing';

const FOLDER = new URL('https://site.example/meet/');
const files = new RecordingFiles(FOLDER, '#to.k-en');
const info = (state: string, more = {}): Response => Response.json({ room: '', title: 'Reef', state, started: '2026-12-27T10:41:00Z', seconds: 61.5, bytes: 2e6, ...more });
const status = (code: number, headers = {}): Response => new Response('', { status: code, headers });

/** Has the node answer with each of the responses in turn. */
function node(...responses: (Response | Error)[]) {
  const fetch = vi.fn(async (_url: string) => {
    const next = responses.shift()!;
    if (next instanceof Error) throw next;
    return next;
  });
  vi.stubGlobal('fetch', fetch);
  return fetch;
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

async function watched(): Promise<unknown[]> {
  const reports: unknown[] = [];
  await Promise.all([files.watch((found) => reports.push(found)), vi.runAllTimersAsync()]);
  return reports;
}

test('the player asks until the recording is ready', async () => {
  const fetch = node(info('recording'), status(503), new TypeError('offline'), new Response('<html>'), info('storing'), info('ready'));
  expect(await watched()).toEqual(['recording', 'unreachable', 'unreachable', 'unreachable', 'storing', expect.objectContaining({ title: 'Reef', seconds: 61.5, mp4: false })]);
  expect(fetch.mock.calls[0]![0]).toBe('https://site.example/meet/api/v1/recordings/to.k-en/info.json');
});

test.each([[403, 'invalid'], [404, 'deleted'], [410, 'expired']])('status %i is final', async (code, obstacle) => {
  node(status(code));
  expect(await watched()).toEqual([obstacle]);
});

test.each(['', '#', '#..', '#a/../../b', '#a?b'])('the hash %j is not sent as a token', async (hash) => {
  const fetch = node();
  expect([await new RecordingFiles(FOLDER, hash).look(), fetch.mock.calls]).toEqual(['invalid', []]);
});

test('an export is awaited for as long as the node says', async () => {
  const fetch = node(status(202, { 'Retry-After': '5' }), status(206), status(500));
  const wait = vi.fn();
  const exported = files.prepare('video.mp4', wait);
  await vi.advanceTimersByTimeAsync(4_999);
  expect([fetch.mock.calls.length, wait.mock.calls.length]).toEqual([1, 1]);
  await vi.advanceTimersByTimeAsync(1);
  expect([await exported, await files.prepare('video.mp4', wait)]).toEqual([true, false]);
});

async function settled<T>(work: Promise<T>): Promise<T> {
  await vi.runAllTimersAsync();
  return work;
}

test('the wait outlasts a restart of the node, but not its end', async () => {
  node(status(202), new TypeError('offline'), status(503), status(202), status(206), ...Array.from({ length: 11 }, () => status(502)));
  expect([await settled(files.prepare('video.webm', vi.fn())), await settled(files.prepare('video.webm', vi.fn()))]).toEqual([true, false]);
});

test.each([['video.webm', 'video.webm?download'], ['video.mp4?layout=grid', 'video.mp4?layout=grid&download']] as const)('%s is saved only when it is ready', async (file, saved) => {
  const link = { href: '', click: vi.fn() };
  vi.stubGlobal('document', { createElement: () => link });
  node(status(202), status(500), status(202), status(206));
  expect([await settled(files.download(file, vi.fn())), link.click.mock.calls.length]).toEqual([false, 0]);
  expect([await settled(files.download(file, vi.fn())), link.click.mock.calls.length]).toEqual([true, 1]);
  expect(link.href).toBe(`https://site.example/meet/api/v1/recordings/to.k-en/${saved}`);
});

const ANY: Browser = { canPlay: () => true, prefersMP4: false };
const SAFARI: Browser = { ...ANY, prefersMP4: true };
const only = (container: string): Browser => ({ ...ANY, canPlay: (type) => type.startsWith(`video/${container}`) });

async function described(more: object): Promise<Info> {
  node(info('ready', more));
  return (await files.look()) as Info;
}

test.each([
  [{}, ['webm']],
  [{ grid: true }, ['webm']],
  [{ mp4: true }, ['webm', 'mp4']],
  [{ mp4: true, grid: true }, ['webm', 'mp4', 'grid']],
])('with %j the downloads are %j', async (more, offered) => {
  const page = renderToString(<Ready files={files} info={await described(more)} browser={ANY} />);
  expect([...page.matchAll(/"download-(\w+)"/g)].map((match) => match[1])).toEqual(offered);
});

test.each([
  ['a node of the last release', { mp4: true }, ANY, ['video.webm', 'video.mp4']],
  ['an H.264 encoder', { mp4: true, play: 'video.mp4' }, ANY, ['video.mp4', 'video.webm']],
  ['a browser without H.264', { mp4: true, play: 'video.mp4' }, only('webm'), ['video.webm']],
  ['a browser without WebM', { mp4: true }, only('mp4'), ['video.mp4']],
  ['the same without ffmpeg', {}, only('mp4'), ['video.webm']],
  ['Safari', { mp4: true }, SAFARI, ['video.mp4', 'video.webm']],
  ['an unknown name', { mp4: true, play: '../x' }, ANY, ['video.webm', 'video.mp4']],
])('the files to play for %s', async (_, more, browser, want) => {
  expect(candidates(await described(more), browser)).toEqual(want);
});

async function source(more: object, browser = ANY) {
  const onFailure = vi.fn();
  return Object.assign(new Source(files, await described({ mp4: true, ...more }), browser, onFailure), { failed: () => onFailure.mock.calls.length > 0 });
}

test('a WebM that is made on request is played when it is there', async () => {
  const playing = await source({ converted: true });
  node(status(202), status(206));
  const opened = playing.open();
  await vi.advanceTimersByTimeAsync(1);
  expect([playing.file.value, playing.waiting.value, playing.hasShortcut]).toEqual([null, true, false]);
  await settled(opened);
  expect([playing.file.value, playing.waiting.value]).toEqual(['video.webm', false]);
});

test('each file is tried once', async () => {
  const playing = await source({});
  node(status(202), status(206), status(206));
  await playing.open();
  expect(playing.file.value).toBe('video.webm');
  await settled(playing.fail(false));
  expect([playing.file.value, playing.failed()]).toEqual(['video.mp4', false]);
  await settled(playing.fail(false));
  expect([playing.file.value, playing.failed()]).toEqual([null, true]);
});

test('a failed export falls back to the WebM', async () => {
  const playing = await source({ play: 'video.mp4' });
  node(status(202), status(500));
  await settled(playing.open());
  expect([playing.file.value, playing.failed()]).toEqual(['video.webm', false]);
});

test('a network error starts no export', async () => {
  const playing = await source({});
  const fetch = node();
  await playing.open();
  await playing.fail(true);
  expect([playing.failed(), fetch.mock.calls]).toEqual([true, []]);
});

test('an export that the node has dropped is awaited again', async () => {
  const playing = await source({ play: 'video.mp4' });
  node(status(206), status(202), status(206));
  await playing.open();
  await settled(playing.fail(true));
  expect([playing.file.value, playing.failed()]).toEqual(['video.mp4', false]);
});

test('Safari may play the WebM in place of waiting', async () => {
  const playing = await source({}, SAFARI);
  const fetch = node(status(202), status(206));
  const opened = playing.open();
  await vi.advanceTimersByTimeAsync(1);
  expect(playing.hasShortcut).toBe(true);
  await playing.takeShortcut();
  await settled(opened);
  expect([playing.file.value, playing.waiting.value, fetch.mock.calls.length]).toEqual(['video.webm', false, 1]);
});

test('each copy of a recording can be chosen', async () => {
  const copies = [{ copy: '0000000a' }, { copy: '0000000b' }];
  node(info('ready', { copies }), info('ready', { copies, seconds: 20 }));
  vi.stubGlobal('navigator', { userAgent: '', vendor: '' });
  vi.stubGlobal('document', { createElement: () => ({ canPlayType: () => 'probably' }) });
  const viewing = new Viewing(files, undefined as never);
  await viewing.open();
  await viewing.choose('0000000b');
  const page = renderToString(<Playback viewing={viewing} login={undefined as never} />);
  expect([...page.matchAll(/aria-pressed="(\w+)"/g)].map(([, pressed]) => pressed)).toEqual(['false', 'true']);
  expect([viewing.files.url('video.mp4?layout=grid'), viewing.shared]).toEqual([`${FOLDER.href}api/v1/recordings/to.k-en/video.mp4?layout=grid&copy=0000000b`, true]);
});
