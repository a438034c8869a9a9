/** Chromium's fake microphone plays a file here: a sentence from the flite synthesiser and a pause, over constant noise. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Guest, newRoom, SOON, useBrowser } from '../guest';

const SENTENCE = 'The survey of the northern reef will begin on Monday morning, and everybody should bring their own fins.';
/** flite's output has one channel of 16 bits at this rate. */
const SAMPLE_RATE = 16_000;
const HEADER_SIZE = 44;
const LOOP_SECONDS = 10;
/** The noise is this many dB below the speech. */
const SNR = 10;

const folder = mkdtempSync(join(tmpdir(), 'atoll-noise-'));
const file = join(folder, 'microphone.wav');
afterAll(() => rmSync(folder, { recursive: true }));
useBrowser(() => ['--use-fake-device-for-media-stream', `--use-file-for-fake-audio-capture=${file}`]);

/** Writes what the microphone plays. @param gain 0 for a microphone that is switched off */
function record(gain: number): void {
  execFileSync('flite', ['-voice', 'slt', '-t', SENTENCE, '-o', file]);
  const spoken = readFileSync(file);
  const speech = Array.from({ length: (spoken.length - HEADER_SIZE) / 2 }, (_, index) => spoken.readInt16LE(HEADER_SIZE + 2 * index));
  const rms = (samples: number[]): number => Math.sqrt(samples.reduce((sum, sample) => sum + sample * sample, 0) / samples.length);
  let [seed, lowPass] = [1, 0];
  const noise = Array.from({ length: LOOP_SECONDS * SAMPLE_RATE }, () => {
    seed = (seed * 48_271) % 0x7fffffff;
    return (lowPass = 0.8 * lowPass + seed / 0x7fffffff - 0.5);
  });
  const scale = (rms(speech) / rms(noise)) * 10 ** (-SNR / 20);
  const mixed = Buffer.concat([spoken.subarray(0, HEADER_SIZE)], HEADER_SIZE + 2 * noise.length);
  noise.forEach((sample, index) => mixed.writeInt16LE(Math.round(gain * (sample * scale + (speech[index] ?? 0))), HEADER_SIZE + 2 * index));
  mixed.writeUInt32LE(mixed.length - 8, 4);
  mixed.writeUInt32LE(mixed.length - HEADER_SIZE, 40);
  writeFileSync(file, mixed);
}

/** Runs in the page. @returns the dBFS of the loudest 5 s and the quietest 2 s in one loop */
async function levels(audio: HTMLAudioElement, seconds: number): Promise<{ speech: number; noise: number }> {
  const context = new AudioContext();
  const analyser = new AnalyserNode(context, { fftSize: 4096 });
  context.createMediaStreamSource(audio.srcObject as MediaStream).connect(analyser);
  const samples = new Float32Array(analyser.fftSize);
  const perSecond = 20;
  const powers: number[] = [];
  for (const start = performance.now(); powers.length < seconds * perSecond; ) {
    await new Promise((resolve) => setTimeout(resolve, start + ((powers.length + 3) * 1000) / perSecond - performance.now()));
    analyser.getFloatTimeDomainData(samples);
    powers.push(samples.reduce((sum, sample) => sum + sample * sample, 0) / samples.length);
  }
  await context.close();
  const windows = (length: number): number[] =>
    powers.map((_, from) => 10 * Math.log10([...powers, ...powers].slice(from, from + length * perSecond).reduce((sum, power) => sum + power) / (length * perSecond) + 1e-12));
  return { speech: Math.max(...windows(5)), noise: Math.min(...windows(2)) };
}

const SPEAKER = { look: 'devices', hash: 'config.startWithVideoMuted=true' } as const;

test('noise suppression lowers the received noise by 20 dB and keeps speech within 3 dB', async () => {
  record(0.5);
  const room = newRoom();
  const bob = await Guest.in(room, 'Bob', { hash: 'config.startWithAudioMuted=true&config.startWithVideoMuted=true' });
  const ann = await Guest.in(room, 'Ann', SPEAKER);
  const measure = async (): Promise<{ speech: number; noise: number }> => {
    // The browser's gain control and the model both need time to settle.
    await bob.page.waitForTimeout(LOOP_SECONDS * 1000);
    return bob.page.locator(`${bob.tile('Ann')} audio`).evaluate(levels, LOOP_SECONDS);
  };
  const plain = await measure();
  await ann.settings((page) => page.check('[data-testid=noise-suppression]'));
  const filtered = await measure();
  console.info(`speech ${plain.speech.toFixed(1)} to ${filtered.speech.toFixed(1)} dBFS, noise ${plain.noise.toFixed(1)} to ${filtered.noise.toFixed(1)} dBFS`);
  expect(plain.noise - filtered.noise).toBeGreaterThanOrEqual(20);
  expect(Math.abs(plain.speech - filtered.speech)).toBeLessThanOrEqual(3);

  await ann.click('mute');
  await expect.poll(() => bob.receives('audio'), SOON).toBe(0);
  await ann.notice('Are you talking? You are muted.');
  expect(await bob.receives('audio')).toBe(0);
});

test('a device that is too slow for noise suppression says so, and is heard without it', async () => {
  record(0.5);
  const room = newRoom();
  const bob = await Guest.in(room, 'Bob', { hash: 'config.startWithAudioMuted=true&config.startWithVideoMuted=true' });
  // Each block of 2.7 ms takes at least 5 ms to process.
  const script = (): void => {
    const { addModule } = Worklet.prototype;
    const stall = 'registerProcessor("stall", class extends AudioWorkletProcessor { process() { for (const end = Date.now() + 6; Date.now() < end; ); return true; } });';
    Worklet.prototype.addModule = async function (url) {
      await addModule.call(this, URL.createObjectURL(new Blob([stall], { type: 'text/javascript' })));
      return addModule.call(this, url);
    };
    window.AudioWorkletNode = class extends AudioWorkletNode {
      constructor(context: BaseAudioContext, name: string, options?: AudioWorkletNodeOptions) {
        super(context, name, options);
        if (name !== 'stall') new AudioWorkletNode(context, 'stall').connect(context.destination);
      }
    };
  };
  const ann = await Guest.in(room, 'Ann', { ...SPEAKER, script, options: { bypassCSP: true } });
  await ann.settings((page) => page.check('[data-testid=noise-suppression]'));
  await ann.notice('too slow for noise suppression');
  expect((await bob.page.locator(`${bob.tile('Ann')} audio`).evaluate(levels, LOOP_SECONDS)).speech).toBeGreaterThan(-30);
  // Chromium itself may report the audio thread that this test has overloaded.
  expect(ann.complaints.splice(0).filter((complaint) => !complaint.startsWith('The AudioContext encountered an error'))).toEqual([]);
});

test('a silent microphone is reported before joining', async () => {
  record(0);
  const ann = await Guest.at('Ann', { ...SPEAKER, room: newRoom() });
  await ann.notice('Your microphone picks up no sound.');
  expect(await ann.violations()).toEqual([]);
});
