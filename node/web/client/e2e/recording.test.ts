import { expect, onTestFinished, test } from 'vitest';
import { inspect, PHONE } from './access';
import { Guest, LOOKS, newRoom, SILENT, useBrowser } from './guest';
import { startNode } from './node';

useBrowser();

test('a host records, everybody is told, and the link plays the recording', async () => {
  const node = await startNode('--recordings', '{data}/recordings');
  onTestFinished(node.stop);
  const room = newRoom();
  const visit = { site: node.origin, viewport: PHONE, hash: SILENT };
  const ann = await Guest.in(room, 'Ann', visit);
  const bob = await Guest.in(room, '<b>Bob</b>', { site: node.origin, viewport: PHONE, look: { ...LOOKS[1]!, lines: 180 } });
  await ann.more('start-recording');
  await ann.click('confirm');
  await bob.notice('Ann started recording the meeting.');
  await bob.shows('recording-mark');
  await inspect(bob, 'recording-mark');

  const cid = await Guest.at('Cid', { ...visit, room, hash: 'config.prejoinConfig.enabled=false' });
  await cid.shows('consent', 'This meeting is being recorded.');
  await inspect(cid, 'recording-consent');
  await ann.shows('present', '2');
  await cid.click('consent-join');
  await cid.shows('recording-mark');
  await ann.shows('present', '3');
  await cid.click('leave');

  await ann.page.waitForSelector('.tile[data-speaking]');
  await ann.more('stop-recording');
  await ann.click('confirm');
  await bob.lacks('recording-mark');
  await bob.click('leave');
  await ann.notice('Anyone with the link can watch the recording.');
  await ann.shows('present', '1');
  await ann.click('leave');
  await ann.shows('recording-open');
  await ann.shows('recording-place', 'the only copy');
  await inspect(ann, 'recording-link');

  await ann.page.goto((await ann.page.getByTestId('recording-open').getAttribute('href'))!);
  await ann.shows('chapter', '<b>Bob</b>');
  await ann.page.waitForFunction(() => document.querySelector('video')!.readyState > 0);
  await inspect(ann, 'recording-player');
  const video = ann.page.locator('video');
  const length = await video.evaluate(({ duration }: HTMLVideoElement) => duration);
  expect(length).toSatisfy((seconds: number) => seconds > 0 && Number.isFinite(seconds));
  await video.evaluate((element: HTMLVideoElement) => {
    element.currentTime = element.duration - 0.3;
    return element.play();
  });
  await ann.page.waitForFunction(() => document.querySelector('video')!.ended);
  expect(await video.evaluate(({ played, videoWidth }: HTMLVideoElement) => [played.start(0), videoWidth > 0])).toEqual([expect.closeTo(length - 0.3, 1), true]);
});
