import { expect, test } from 'vitest';
import { Guest, LOOKS, newRoom, SILENT, SOON, useBrowser } from '../guest';

useBrowser();

const [RED, BLUE] = [{ ...LOOKS[0]!, lines: 360 }, { ...LOOKS[1]!, lines: 180 }];
const PAPER = { x: 0.9, y: 0.3 };

/** Returns the codec and the height of the video that a viewer has decoded last. */
function decoded(viewer: Guest): Promise<string> {
  return viewer.page.evaluate(async () => {
    const all = await window.connection?.getStats();
    const video = [...(all?.values() ?? [])].find((stats) => stats.type === 'inbound-rtp' && stats.kind === 'video') as RTCInboundRtpStreamStats | undefined;
    return `${(all?.get(video?.codecId ?? '') as { mimeType: string } | undefined)?.mimeType} ${video?.frameHeight}`;
  });
}

/** Runs in the page: sends its camera by WHIP. */
async function encode({ url, key }: { url: string; key: string }): Promise<void> {
  const connection = (window.connection = new RTCPeerConnection());
  const [track] = (await navigator.mediaDevices.getUserMedia({ video: true })).getTracks();
  const codecs = RTCRtpReceiver.getCapabilities('video')!.codecs.filter(({ mimeType }) => mimeType === 'video/H264');
  connection.addTransceiver(track!, { direction: 'sendonly' }).setCodecPreferences(codecs);
  await connection.setLocalDescription();
  const response = await fetch(url, { method: 'POST', headers: { 'Content-Type': 'application/sdp', Authorization: `Bearer ${key}` }, body: connection.localDescription!.sdp });
  await connection.setRemoteDescription({ type: 'answer', sdp: await response.text() });
}

test('one session of a viewer follows the stage from the card to H.264, to a screen, to a camera and back', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: SILENT });
  await ann.more('broadcast');
  const field = (name: string): Promise<string> => ann.page.getByTestId(`${name}-link`).inputValue();
  const [link, url, key] = [new URL(await field('watch')), await field('whip'), await field('stream-key')];
  await ann.click('broadcast-switch');
  await ann.click('broadcast-done');
  await ann.shows('broadcast-mark');
  const view = (): Promise<Guest> => Guest.at('', { room: link.pathname.slice(1) + link.search });
  const viewer = await view();
  await expect.poll(() => decoded(viewer), SOON).toBe('video/VP8 720');

  const studio = await Guest.at('', { room: 'about/health', look: BLUE });
  studio.expected = /^Failed to load resource/; // the icon
  await studio.page.evaluate(encode, { url, key });
  await viewer.seesIn('.watch', BLUE.hue);
  await expect.poll(() => decoded(viewer), SOON).toBe('video/H264 180');

  await ann.click('share');
  await expect.poll(() => decoded(viewer), SOON).toBe('video/VP8 720');
  await viewer.seesIn('.watch', undefined, PAPER);
  const late = await view();
  await late.seesIn('.watch', undefined, PAPER);
  await late.page.close();
  await ann.click('share');
  await viewer.seesIn('.watch', BLUE.hue);

  const bob = await Guest.at('Bob', { room, look: RED, hash: `${SILENT}&config.prejoinConfig.enabled=false` });
  await bob.click('consent-join');
  await bob.joined();
  await bob.click('camera');
  await bob.page.click('[data-feature=microphone]');
  await studio.page.evaluate(() => window.connection.close());
  await viewer.seesIn('.watch', RED.hue);
  await viewer.hearsIn('.watch', RED.tone);
  await expect.poll(() => decoded(viewer), SOON).toBe('video/VP8 360');

  await bob.click('leave');
  await expect.poll(() => decoded(viewer), SOON).toBe('video/VP8 720');
  expect(viewer.requests.filter((request) => request.method() === 'POST' && request.url().includes('/whep/'))).toHaveLength(1);
});
