import { expect, test } from 'vitest';
import { inspect, PHONE } from '../access';
import { startCluster } from '../cluster';
import { type Guest, newKey, newRoom, SILENT, SOON, useBrowser } from '../guest';
import type { Node } from '../node';
import { arrive, join, kill, panel, setRule, STORY } from '../story';

useBrowser();

const TONES = { floor: 440, spanish: 700, french: 1100 };
type Voice = keyof typeof TONES;
/** What comes out of the speaker, and what arrives: a voice that is muted only by the page is 'muted'. */
type Mix = Partial<Record<Voice, 'full' | 'lowered' | 'muted'>>;

/** Runs in the page. @returns for each tone, the peak level in dB of the decoded audio, and of that at its player's volume */
async function measure(tones: number[]): Promise<[received: number, played: number][]> {
  const context = new AudioContext();
  const [received, played] = [0, 1].map(() => new AnalyserNode(context, { fftSize: 4096, smoothingTimeConstant: 0 }));
  for (const player of document.querySelectorAll('audio')) {
    if (!player.srcObject) continue;
    const source = context.createMediaStreamSource(player.srcObject as MediaStream);
    source.connect(received!);
    source.connect(new GainNode(context, { gain: player.muted || player.paused ? 0 : player.volume })).connect(played!);
  }
  await context.resume();
  const peaks = tones.map((): [number, number] => [-200, -200]);
  const bins = new Float32Array(2048);
  // The tones swell once a second.
  for (let round = 0; round < 12; round++) {
    await new Promise((done) => setTimeout(done, 100));
    [received!, played!].forEach((analyser, side) => {
      analyser.getFloatFrequencyData(bins);
      tones.forEach((tone, at) => {
        const bin = Math.round((tone * analyser.fftSize) / context.sampleRate);
        peaks[at]![side] = Math.max(peaks[at]![side]!, ...bins.slice(bin - 1, bin + 2));
      });
    });
  }
  await context.close();
  return peaks;
}

async function hears({ page, name }: Guest, want: Mix): Promise<void> {
  const mix = async (): Promise<Mix> => {
    const peaks = await page.evaluate(measure, Object.values(TONES));
    const heard = Object.keys(TONES).flatMap((voice, at) => {
      const [received, played] = peaks[at]!;
      if (received < -45) return [];
      return [[voice, played > received - 3 ? 'full' : played > received - 20 ? 'lowered' : 'muted']];
    });
    return Object.fromEntries(heard) as Mix;
  };
  await expect.poll(mix, { ...SOON, message: name }).toEqual(want);
}

/** Returns a function that lets somebody join, muted, with the tone of a voice. */
function entrance(key = '') {
  const [room, hash] = [newRoom(), `${SILENT}&${key}`];
  return async (node: Node, name: string, voice: Voice = 'floor'): Promise<Guest> =>
    join(await arrive(node, name, { room, hash, viewport: PHONE, look: { hue: 0, tone: TONES[voice] } }));
}

async function assign(host: Guest, name: string, language: string): Promise<void> {
  await host.page.getByTestId('interpreter-person').selectOption({ label: name });
  await host.page.getByTestId('interpreter-language').selectOption({ label: language });
  await host.click('assign');
  await host.shows('interpreter', `${name} · ${language}`);
}

test('in an encrypted meeting, a listener hears one language above the floor', STORY, async () => {
  const [first, second] = await startCluster();
  const enter = entrance(newKey());
  const host = await enter(second, 'Host');
  const sara = await enter(first, '<b>Sara</b>', 'spanish');
  const felix = await enter(second, 'Felix', 'french');
  const lea = await enter(first, 'Lea');
  await host.more('interpretation');
  await assign(host, '<b>Sara</b>', 'Spanish');
  await lea.click('notice-action');
  await assign(host, 'Felix', 'French');
  await inspect(host, 'interpreters-phone');
  await inspect(sara, 'interpreter-phone');
  await inspect(lea, 'listener-phone');
  await host.click('interpretation-done');

  for (const speaker of [sara, felix, host]) await speaker.click('mute');
  await hears(lea, { floor: 'full' });
  await lea.click('listen-es');
  await hears(lea, { floor: 'lowered', spanish: 'full' });
  await lea.click('listen-fr');
  await hears(lea, { floor: 'lowered', french: 'full' });
  await lea.click('mute-floor');
  await hears(lea, { floor: 'muted', french: 'full' });
  await felix.click('leave');
  await hears(lea, { floor: 'full' });
  await lea.shows('not-interpreted', 'Nobody is interpreting');

  await hears(host, {});
  await sara.click('interpretation');
  await setRule(sara, 'take-floor');
  await hears(host, { spanish: 'full' });
});

test(
  "an encrypted channel outlasts the interpreter's reload and node, and ends with the assignment",
  STORY,
  async () => {
    const [first, second] = await startCluster();
    const enter = entrance(newKey());
    const host = await enter(second, 'Host');
    const sara = await enter(first, 'Sara', 'spanish');
    const lea = await enter(first, 'Lea');
    await panel(host, 'host');
    await setRule(host, 'moderate-audio');
    await host.more('interpretation');
    await assign(host, 'Sara', 'Spanish');
    await host.click('interpretation-done');
    await lea.click('interpretation');
    await lea.click('listen-es');

    await sara.page.reload();
    await join(sara);
    await sara.shows('interpretation', 'Interpreting: Spanish');
    for (const speaker of [sara, host]) await speaker.click('mute');
    await hears(lea, { floor: 'lowered', spanish: 'full' });

    await kill(first, second, sara, lea);
    await hears(lea, { floor: 'lowered', spanish: 'full' });
    await hears(host, {});
    await lea.click('listen-floor');
    await hears(lea, { floor: 'full' });
    await lea.click('listen-es');
    await hears(lea, { floor: 'lowered', spanish: 'full' });

    await host.click('interpretation');
    await host.click('unassign');
    await sara.notice('You are no longer an interpreter');
    await hears(lea, { floor: 'full' });
  },
);
