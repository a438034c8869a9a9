import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { inspect, PHONE } from '../access';
import { Guest, newRoom, SILENT, SOON, useBrowser } from '../guest';
import { startNode } from '../node';
import { startSpeechServer } from '../speech';
import { panel } from '../story';

useBrowser();

const MARKUP = '<img src=x onerror=alert(1)> &amp; <b>bold</b> --> {\\an8}';
const LINES = [MARKUP, 'Das Café öffnet um zehn.', 'صباح الخير، نبدأ الآن.', 'Wir sehen uns morgen im café.'];

async function stopAndPlay(host: Guest): Promise<void> {
  await host.more('stop-recording');
  await host.click('confirm');
  await host.more('recordings');
  await host.page.goto(await host.page.getByTestId('recording-link').inputValue());
}

test("a captioner's text is in the player, its search and the MP4", async () => {
  const ffmpeg = execFileSync('sh', ['-c', 'command -v ffmpeg'], { encoding: 'utf8' }).trim();
  const node = await startNode('--recordings', '{data}/recordings', '--ffmpeg', ffmpeg);
  onTestFinished(node.stop);
  const ann = await Guest.in(newRoom(), 'Ann', { site: node.origin, hash: SILENT });
  const { page } = ann;
  await panel(ann, 'captions');
  await ann.click('caption-settings');
  await ann.click('captioner-create');
  const url = await page.getByTestId('captioner-link').inputValue();
  await ann.click('caption-settings-done');
  await ann.more('start-recording');
  await ann.click('confirm');
  await ann.notice('Ann started recording the meeting.');
  for (const [seq, line] of LINES.entries()) {
    // curl labels the text as a form.
    const answer = execFileSync('curl', ['-sSf', '--data-binary', `${line}\n`, `${url}&seq=${seq}&lang=de-DE`]);
    expect(Math.abs(Date.parse(`${answer.toString()}Z`) - Date.now())).toBeLessThan(10_000);
    await page.waitForTimeout(2_000); // the length of the recording
  }
  await stopAndPlay(ann);

  const rows = page.getByTestId('transcript-line');
  await expect.poll(() => rows.locator('bdi').allTextContents(), SOON).toEqual(LINES);
  const cues = await page.locator('track[kind=captions]').evaluate(({ track }: HTMLTrackElement) =>
    ([...track.cues!] as VTTCue[]).map((cue) => {
      const { textContent, childElementCount } = cue.getCueAsHTML();
      return { mode: track.mode, start: cue.startTime, end: cue.endTime, textContent, childElementCount };
    }),
  );
  expect(cues).toMatchObject(LINES.map((textContent) => ({ mode: 'showing', textContent, childElementCount: 0 })));
  await page.locator('video').evaluate((video: HTMLVideoElement) => (video.playbackRate = 0));
  await rows.first().click();
  await ann.picture('recorded-captions.png');

  const search = page.getByTestId('transcript-search');
  await search.fill('CAFE');
  await ann.shows('transcript-matches', 'Matches: 2');
  expect(await rows.locator('mark').allTextContents()).toEqual(['Café', 'café']);
  for (const { start, end } of [cues[1]!, { ...cues[3]!, start: cues[3]!.start + 0.5 }]) {
    await search.press('Enter');
    const time = await page.locator('video').evaluate((video: HTMLVideoElement) => video.currentTime);
    expect([time >= start - 0.001, time < end]).toEqual([true, true]);
  }
  await page.setViewportSize(PHONE);
  await search.scrollIntoViewIfNeeded();
  await inspect(ann, 'recorded-captions-phone');

  const folder = await mkdtemp(join(tmpdir(), 'atoll-downloads-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const download = async (id: string): Promise<string> => {
    const [file] = await Promise.all([page.waitForEvent('download', { timeout: 120_000 }), ann.click(id)]);
    await file.saveAs(join(folder, id));
    return join(folder, id);
  };
  expect(await readFile(await download('download-captions'), 'utf8')).toContain('&lt;img src=x');
  const mp4 = await download('download-mp4');
  const entries = ['-select_streams', 's', '-show_entries', 'packet=pts_time,pos,size', '-of', 'csv=p=0'];
  const content = await readFile(mp4);
  const samples = execFileSync('ffprobe', ['-v', 'error', ...entries, mp4], { encoding: 'utf8' })
    .split('\n')
    .map((packet) => packet.split(',').map(Number) as [number, number, number])
    .filter(([, size]) => size > 2)
    .map(([start, size, at]) => [start, content.toString('utf8', at + 2, at + size)]);
  expect(samples).toEqual(cues.map(({ start, textContent }) => [expect.closeTo(start, 1), textContent]));
}, 240_000);

test("a speaker's name stays text, and a recording without captions offers none", async () => {
  const speech = await startSpeechServer();
  const node = await startNode('--recordings', '{data}/recordings', ...speech.flags);
  onTestFinished(node.stop);
  const name = '<b>Ann</b> &amp; co';
  const ann = await Guest.in(newRoom(), name, { site: node.origin, hash: 'config.startWithVideoMuted=true' });
  const { page } = ann;
  await ann.more('start-recording');
  await ann.click('confirm');
  await panel(ann, 'captions');
  await ann.click('captions-start');
  await ann.click('confirm');
  await page.getByTestId('transcript-entry').first().waitFor();
  await stopAndPlay(ann);

  const first = page.getByTestId('transcript-line').first();
  await first.waitFor({ timeout: 60_000 });
  const [shownName, text] = await first.locator('bdi').allTextContents();
  expect(shownName).toBe(name);
  expect(speech.answers).toContainEqual(expect.objectContaining({ text }));
  const track = page.locator('track[kind=captions]');
  expect(
    await track.evaluate((element: HTMLTrackElement) => (element.track.cues![0] as VTTCue).getCueAsHTML().textContent),
  ).toBe(`${name}: ${text}`);

  await page.route('**/captions.vtt', (route) => route.fulfill({ contentType: 'text/vtt', body: 'WEBVTT\n' }));
  await page.reload();
  await ann.shows('download-webm');
  await expect.poll(() => track.count(), SOON).toBe(0);
  await ann.lacks('transcript-search');
}, 240_000);
