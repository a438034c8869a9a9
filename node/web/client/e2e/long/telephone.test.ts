import { writeFileSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import { expect, test } from 'vitest';
import { inspect, open, PHONE } from '../access';
import { startPair } from '../cluster';
import { Guest, newRoom, SILENT, SOON, useBrowser, type Visit } from '../guest';
import { freePort } from '../node';
import { startSpeechServer } from '../speech';
import { arrive, join, panel } from '../story';
import {
  amplitudes,
  CALLER_TONE,
  callOnBadLine,
  callWithBaresip,
  type Line,
  temporaryFolder,
  toneFile,
} from '../telephone';

useBrowser();

const CALLER = '☎ …1234';
const HOST_TONE = 440;
const TELEPHONE = { numbers: { DE: '+49 30 1234567' }, trunks: [{ name: 'pbx', networks: ['127.0.0.1'] }] };

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const median = (values: number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

/** Has a host open a room at one node, while another takes calls. Its first prompts are short, so that they hide no tone. */
async function meet(
  visit: Visit = {},
  flags: string[] = [],
): Promise<{ host: Guest; room: string; pin: string; sip: number; tls: number }> {
  const [sip, tls, prompts, room] = [await freePort(), await freePort(), temporaryFolder(), newRoom()];
  for (const name of ['welcome', 'joined']) writeFileSync(joinPath(prompts, `${name}.wav`), toneFile(2500, 8000, 0.1));
  const own = [
    '--sip',
    `127.0.0.1:${sip}`,
    '--sip-tls',
    `127.0.0.1:${tls}`,
    '--sip-media',
    '19000-19099',
    '--sip-prompts',
    prompts,
  ];
  const [first] = await startPair(
    [...flags, '--telephone', JSON.stringify(TELEPHONE), '--sip', `127.0.0.1:${await freePort()}`],
    own,
  );
  const host = await join(
    await arrive(first, 'Ann', {
      room,
      hash: 'config.startWithVideoMuted=true',
      look: { hue: 0, tone: HOST_TONE },
      ...visit,
    }),
  );
  const pin = (await host.page.getByTestId('dial-in-link').first().inputValue()).replace(/.*PIN| /g, '');
  await host.page.evaluate(noteOnsets);
  return { host, room, pin, sip, tls };
}

declare global {
  interface Window {
    /** when the audio that the page sends and receives became loud, in ms since 1970 */
    onsets: { sent: number[]; received: number[] };
  }
}

/** Runs in the page. */
function noteOnsets(): void {
  window.onsets = { sent: [], received: [] };
  const context = new AudioContext();
  const meters = new Map<MediaStreamTrack, { analyser: AnalyserNode; loudAt: number }>();
  const samples = new Float32Array(256);
  const watch = (track: MediaStreamTrack | null, onsets: number[]): void => {
    if (track?.kind !== 'audio') return;
    if (!meters.has(track)) {
      const analyser = new AnalyserNode(context, { fftSize: samples.length });
      context.createMediaStreamSource(new MediaStream([track])).connect(analyser);
      meters.set(track, { analyser, loudAt: 0 });
    }
    const meter = meters.get(track)!;
    meter.analyser.getFloatTimeDomainData(samples);
    if (Math.max(...samples) < 0.1) return;
    if (Date.now() - meter.loudAt > 300) onsets.push(Date.now());
    meter.loudAt = Date.now();
  };
  setInterval(() => {
    for (const { track } of window.connection?.getSenders() ?? []) watch(track, window.onsets.sent);
    for (const { track } of window.connection?.getReceivers() ?? []) watch(track, window.onsets.received);
  }, 10);
}

test.each<Line>([
  { codec: 'PCMA' },
  { codec: 'PCMU', transport: 'tcp' },
  { codec: 'G722', transport: 'tls', srtp: true },
])('baresip talks with a browser at another node: %o', async (line) => {
  const { host, pin, sip, tls } = await meet();
  const phone = await callWithBaresip(line.transport === 'tls' ? tls : sip, line);
  await phone.press(pin);
  const hash = Date.now();
  await pause(5000);
  await host.hears(CALLER, CALLER_TONE);
  const end = Date.now();
  const heard = await phone.hangUp();

  const [others, own] = [HOST_TONE, CALLER_TONE].map((tone) => amplitudes(heard, phone.rate, tone)) as [
    number[],
    number[],
  ];
  const outbound = end - 20 * (others.length - others.findIndex((amplitude) => amplitude > 0.01)) - hash;
  const inbound = (await host.page.evaluate(() => window.onsets.received[0]!)) - hash;
  const power = (all: number[]): number => all.slice(-100).reduce((sum, amplitude) => sum + amplitude ** 2, 0);
  const margin = 10 * Math.log10(power(others) / power(own));
  console.log(
    `${JSON.stringify(line)}: the browser hears after ${inbound} ms, the caller after ${outbound} ms; own tone ${margin.toFixed(0)} dB down`,
  );
  expect(Math.min(inbound, outbound)).toBeGreaterThan(0);
  expect(Math.max(inbound, outbound)).toBeLessThan(2000);
  expect(margin).toBeGreaterThan(35);
});

test('a moderator admits a caller past the password, mutes it and removes it', async () => {
  const { host, pin, sip } = await meet({ viewport: PHONE });
  await host.more('lock');
  await host.page.waitForSelector('[data-testid=lock-set]:not([disabled])');
  await host.page.keyboard.type('sesame\n');
  await host.page.waitForSelector('dialog[open]', { state: 'detached' });

  const phone = await callWithBaresip(sip, { codec: 'PCMA' });
  await phone.press(pin);
  await host.notice('is waiting in the lobby.');
  await inspect(host, 'caller-waits');
  await open(host, 'host');
  expect(await host.page.getByTestId('lobby').isChecked()).toBe(false);
  await host.page.keyboard.press('Escape');
  expect(await host.page.evaluate(() => window.onsets.received)).toEqual([]);
  await host.click('notice-action');
  await host.hears(CALLER, CALLER_TONE);

  const state = (): Promise<string> => host.page.locator(host.tile(CALLER)).ariaSnapshot();
  await phone.press('*9');
  await expect.poll(state, SOON).toMatch(/hand/i);
  await inspect(host, 'caller-tile');
  await host.act(CALLER, 'lower-hand');
  await expect.poll(state, SOON).not.toMatch(/hand/i);
  await host.act(CALLER, 'mute');
  await expect.poll(() => host.receives('audio'), SOON).toBe(0);
  await phone.press('*6');
  await host.hears(CALLER, CALLER_TONE);

  await host.page.locator(`${host.tile(CALLER)} [data-testid=menu]`).press('Enter');
  const actions = host.page.locator('.menu:popover-open [data-testid^=do-]');
  await expect
    .poll(() => actions.evaluateAll((all) => all.map(({ dataset }) => dataset['testid'])))
    .toEqual(['do-pin', 'do-mute', 'do-kick']);
  await actions.last().click();
  await host.click('confirm');
  await phone.dismissed();
  expect(await host.tiles()).toBe(1);
});

test(
  'a caller on a bad line and a browser talk for ten minutes with a steady delay',
  { timeout: 720_000 },
  async () => {
    const { host, room, sip } = await meet();
    const line = await callOnBadLine(sip, room, HOST_TONE);
    await host.hears(CALLER, CALLER_TONE);
    const start = Date.now();
    await pause(600_000);
    const { sent, received } = await host.page.evaluate(() => window.onsets);
    const seconds = sent.filter((at) => at >= start).length;
    expect.soft(seconds, 'the browser’s audio clock has run slow: the machine is too busy').toBeGreaterThan(595);
    const isLoud = ({ amplitude }: { amplitude: number }): boolean => amplitude > 0.1;
    const heard = line.heard
      .filter((packet, n) => isLoud(packet) && !line.heard.slice(Math.max(n - 15, 0), n).some(isLoud))
      .map(({ at }) => at);

    for (const [direction, spoken, arrived] of [
      ['to the browser', line.pulses, received],
      ['to the caller', sent, heard],
    ] as const) {
      const minutes = Array.from({ length: 10 }, (_, minute) =>
        arrived
          .filter((at) => Math.floor((at - start) / 60_000) === minute)
          .map((at) => at - spoken.findLast((pulse) => pulse <= at)!),
      );
      const delays = minutes.map((all) => Math.round(median(all)));
      console.log(
        `${direction}: delay in each minute ${delays.join(' ')} ms; pulses ${minutes.map(({ length }) => length).join(' ')}`,
      );
      expect.soft(Math.min(...minutes.map(({ length }) => length))).toBeGreaterThan(50);
      expect.soft(Math.max(...delays)).toBeLessThan(400);
      expect.soft(median(delays.slice(-3)) - median(delays.slice(0, 3))).toBeLessThan(30);
    }
    const packets = line.heard.filter(({ at }) => at >= start && at < start + 600_000).length;
    console.log(`${packets} packets to the caller`);
    expect(Math.abs(packets - 30_000)).toBeLessThan(30);
  },
);

test('a caller is captioned, and viewers hear it', async () => {
  const speech = await startSpeechServer();
  const { host, room, sip } = await meet({ hash: SILENT }, speech.flags);
  await callOnBadLine(sip, room, HOST_TONE);
  await panel(host, 'captions');
  await host.click('captions-start');
  await host.click('confirm');
  await host.shows('transcript-entry', /…1234.*880/);

  await host.more('broadcast');
  const link = new URL(await host.page.getByTestId('watch-link').inputValue());
  await host.click('broadcast-switch');
  const viewer = await Guest.at('', { site: link.origin, room: link.pathname.slice(1) + link.search + link.hash });
  viewer.expected = /^Failed to load resource/;
  await viewer.hearsIn('.watch', CALLER_TONE);
});
