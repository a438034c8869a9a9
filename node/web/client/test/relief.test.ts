import { expect, onTestFinished, test, vi } from 'vitest';
import { Reporter, type Load } from '../src/bridge/report';
import { prefetch } from '../src/loading/chunks';
import { LocalQuality } from '../src/meeting/localquality';
import { ConnectionQuality } from '../src/meeting/quality';
import { Relief } from '../src/meeting/relief';
import { State } from '../src/state/state';

const FAST: Load = { lag: 49, dropped: 0.19, decodeTime: 30, encoding: 0.84, missedAudio: 0.003 };
const SLOW: Load = { ...FAST, lag: 50 };

/** @returns the level by the second at which it changed */
function changes(seconds: number, load: (second: number, level: number) => Load): Record<number, number> {
  const relief = new Relief();
  const found: Record<number, number> = {};
  let level = 0;
  for (let second = 2; second <= seconds; second += 2) {
    const next = relief.take(load(second, level), 1000 * second);
    if (next !== level) found[second] = next;
    level = next;
  }
  return found;
}

test('short stalls neither start relief nor prolong it', () => {
  expect(changes(600, (second) => (second % 10 < 4 ? SLOW : FAST))).toEqual({});
  expect(changes(600, (second) => (second <= 6 || second % 10 === 0 ? SLOW : FAST))).toEqual({ 6: 1, 66: 0 });
});

test('the second level follows only if the first has had time to help', () => {
  expect(changes(200, (second) => (second <= 14 ? SLOW : FAST))).toEqual({ 6: 1, 66: 0 });
  expect(changes(200, (second) => (second <= 16 ? SLOW : FAST))).toEqual({ 6: 1, 16: 2, 76: 1, 86: 0 });
});

test('missed audio starts no relief, but shows that it is too little', () => {
  const missing = (missedAudio: number): Load => ({ ...FAST, missedAudio });
  const afterOverload = (share: (second: number) => number) =>
    changes(60, (second) => (second <= 6 ? SLOW : missing(share(second))));
  expect(changes(60, () => missing(0.05))).toEqual({});
  expect(afterOverload(() => 0.01)).toEqual({ 6: 1, 16: 2 });
  expect(afterOverload((second) => (second % 4 === 0 ? 0.05 : -0.05))).toEqual({ 6: 1 });
  expect(afterOverload((second) => (second === 20 ? 0.5 : 0))).toEqual({ 6: 1 });
});

test.each([
  [1.9, 0.05],
  [0, 0],
])('a microphone that gave %d of 2 s has missed %d', (totalSamplesDuration, missed) => {
  const reporter = new Reporter(0);
  reporter.take([{ id: 'a', type: 'media-source', timestamp: 0, totalSamplesDuration: 0 }], 0);
  reporter.take([{ id: 'a', type: 'media-source', timestamp: 2000, totalSamplesDuration }], 2300);
  expect(reporter.load.missedAudio).toBeCloseTo(missed);
});

test('a microphone that always misses audio does not keep video small', () => {
  const found = changes(600, (second) => ({ ...(second <= 6 ? SLOW : FAST), missedAudio: 0.01 }));
  expect(found).toEqual({ 6: 1, 16: 2, 76: 1, 86: 0 });
});

test('a device that stays overloaded tries nothing', () => {
  expect(changes(3600, () => SLOW)).toEqual({ 6: 1, 16: 2 });
});

test('a device that copes tries one level once a minute, for two reports', () => {
  expect(changes(150, (_, level) => (level < 2 ? SLOW : FAST))).toEqual({ 6: 1, 16: 2, 76: 1, 80: 2, 140: 1, 144: 2 });
});

test.each([1, 2, 3])('a device that needed level %d for an hour has full video within 70 s', (needed) => {
  for (let release = 3600; release < 3670; release += 2) {
    const found = changes(release + 70, (second, level) => (second <= release && level < needed ? SLOW : FAST));
    expect(Object.values(found).at(-1)).toBe(0);
  }
});

const DROPPING = { framesReceived: 48, framesDropped: 36, framesDecoded: 12 };

test.each([
  ['a slow decoder', 1, 'inbound-rtp', undefined, { ...DROPPING, totalDecodeTime: 1.5 }],
  ['a network that delivers in bursts', 0, 'inbound-rtp', undefined, { ...DROPPING, totalDecodeTime: 0.05 }],
  ['a lossy network', 0, 'inbound-rtp', undefined, { ...DROPPING, totalDecodeTime: 1.5, nackCount: 3 }],
  ['a slow encoder', 1, 'outbound-rtp', 'cpu', { totalEncodeTime: 1.9 }],
  ['a slow encoder in Firefox', 1, 'outbound-rtp', undefined, { totalEncodeTime: 1.9 }],
  ['a reason that has outlasted its cause', 0, 'outbound-rtp', 'cpu', { totalEncodeTime: 0.3 }],
  ['a hardware encoder with latency', 0, 'outbound-rtp', 'none', { totalEncodeTime: 2.5 }],
  ['a thin uplink', 0, 'outbound-rtp', 'bandwidth', { totalEncodeTime: 1.9 }],
  ['a browser without these statistics', 0, 'inbound-rtp', undefined, {}],
])('%s leads to level %d', (_, level, type, qualityLimitationReason, growth: Record<string, number>) => {
  const reporter = new Reporter(0);
  const found = changes(8, (second) => {
    const counters = Object.entries(growth).map(([key, value]) => [key, (value * second) / 2]);
    reporter.take([{ id: 'a', type, qualityLimitationReason, ...Object.fromEntries(counters) }], 1000 * second);
    return reporter.load;
  });
  expect(found[8] ?? 0).toBe(level);
});

test.each([true, false])('with the adaptive mode at %s, statistics lead to relief until media ends', async (on) => {
  await prefetch();
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals());
  vi.stubGlobal('document', {});
  vi.stubGlobal(
    'IntersectionObserver',
    class {
      observe = vi.fn();
      disconnect = vi.fn();
    },
  );
  const state = new State();
  const busy = async () => [{ id: 'a', type: 'outbound-rtp', totalEncodeTime: performance.now() / 1000 }];
  const stop = new LocalQuality(state, new ConnectionQuality(state), on).measure(busy, vi.fn());
  await vi.advanceTimersByTimeAsync(10_000);
  expect(state.relief.value).toBe(Number(on));
  stop();
  expect(state.relief.value).toBe(0);
});
