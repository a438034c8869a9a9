/** Chromium itself captures a tab here, which plays one tone on the left and another on the right. */
import { expect, test } from 'vitest';
import { Guest, newRoom, SOON, useBrowser } from './guest';

const TITLE = 'Concert';
const [LEFT, RIGHT] = [500, 1500];

useBrowser(() => ['--use-fake-device-for-media-stream', '--disable-audio-output', `--auto-select-tab-capture-source-by-title=${TITLE}`]);

/** Runs in the tab that is shared. */
function concert([title, ...tones]: readonly [string, number, number]): void {
  document.title = title;
  const context = new AudioContext();
  const merger = new ChannelMergerNode(context, { numberOfInputs: 2 });
  tones.forEach((frequency, channel) => {
    const oscillator = new OscillatorNode(context, { frequency });
    oscillator.connect(new GainNode(context, { gain: 0.2 })).connect(merger, 0, channel);
    oscillator.start();
  });
  merger.connect(context.destination);
}

/** Runs in the page. @returns which of the tones each channel has */
async function channels(audio: HTMLAudioElement, tones: readonly number[]): Promise<number[][]> {
  const context = new AudioContext();
  const splitter = new ChannelSplitterNode(context, { numberOfOutputs: 2 });
  context.createMediaStreamSource(audio.srcObject as MediaStream).connect(new GainNode(context, { channelCount: 2, channelCountMode: 'explicit' })).connect(splitter);
  const analysers = [0, 1].map((channel) => splitter.connect(new AnalyserNode(context, { fftSize: 4096 }), channel) as AnalyserNode);
  await new Promise((resolve) => setTimeout(resolve, 400));
  const found = analysers.map((analyser) => {
    const bins = new Float32Array(analyser.frequencyBinCount);
    analyser.getFloatFrequencyData(bins);
    return tones.filter((tone) => bins[Math.round((tone * analyser.fftSize) / context.sampleRate)]! > -60);
  });
  await context.close();
  return found;
}

test.each([
  ['mono', '', [[LEFT, RIGHT], [LEFT, RIGHT]]],
  ['stereo', '&config.audioQuality.stereo=true&config.audioQuality.opusMaxAverageBitrate=128000', [[LEFT], [RIGHT]]],
])('a shared tab is heard in %s while the microphone is muted, until the share ends', async (_, quality, want) => {
  const room = newRoom();
  const hash = `config.startWithVideoMuted=true${quality}`;
  const bob = await Guest.in(room, 'Bob', { hash: `${hash}&config.startWithAudioMuted=true`, viewport: { width: 640, height: 480 } });
  const ann = await Guest.in(room, 'Ann', { hash, look: 'devices', viewport: { width: 640, height: 480 } });
  await ann.click('mute');
  const tab = await ann.page.context().newPage();
  await tab.evaluate(concert, [TITLE, LEFT, RIGHT] as const);
  await ann.page.bringToFront();
  await ann.click('share');
  await bob.sees("Ann's screen", undefined);
  await expect.poll(() => bob.page.locator(`${bob.tile('Ann')} audio`).evaluate(channels, [LEFT, RIGHT]), SOON).toEqual(want);

  await ann.click('share');
  await expect.poll(() => bob.receives('audio'), SOON).toBe(0);
  await ann.click('mute');
  await expect.poll(() => bob.receives('audio'), SOON).toBeGreaterThan(0);
});
