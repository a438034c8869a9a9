import { renderToString } from 'preact-render-to-string';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { RecordingFiles, type Info } from '../src/playback/api';
import { Ready } from '../src/playback/page';

const FOLDER = new URL('https://site.example/meet/');
const files = new RecordingFiles(FOLDER, '#to.k-en');
const info = (state: string, more = {}): Response => Response.json({ room: 'team/reef', state, started: '2026-12-27T10:41:00Z', seconds: 61.5, bytes: 2e6, ...more });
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
  expect(await watched()).toEqual(['recording', 'unreachable', 'unreachable', 'unreachable', 'storing', expect.objectContaining({ room: 'team/reef', seconds: 61.5, mp4: false })]);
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
  const exported = files.exportMP4();
  await vi.advanceTimersByTimeAsync(4_999);
  expect(fetch).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(1);
  expect([await exported, await files.exportMP4()]).toEqual([true, false]);
});

test('MP4 is offered only if the node can make it', async () => {
  node(info('ready'), info('ready', { mp4: true }));
  const page = async (): Promise<string> => renderToString(<Ready files={files} info={(await files.look()) as Info} />);
  expect(await page()).not.toContain('download-mp4');
  expect(await page()).toContain('download-mp4');
});
