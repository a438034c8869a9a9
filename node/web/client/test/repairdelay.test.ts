import { expect, test } from 'vitest';
import { awaitRepairs, expectRepairs } from '../src/media/repairdelay';

type Growth = Record<string, number>;

const gaps = (n: number): Growth => ({ concealmentEvents: n, nackCount: n, concealedSamples: 3840 * n });
const times = (n: number, growth: Growth = {}): Growth[] => Array.from({ length: n }, () => growth);

/** @returns the receiver's target after each interval of 2 s */
function play(intervals: Growth[], senderReportsLoss = false): (number | null)[] {
  const receiver = { track: { id: 'voice' }, jitterBufferTarget: null } as RTCRtpReceiver;
  const totals: Growth = { ...gaps(0), silentConcealedSamples: 0, packetsLost: 0, fecPacketsReceived: 0 };
  const all = [{} as Growth, ...intervals].map((growth, n) => {
    for (const [key, value] of Object.entries(growth)) totals[key]! += value;
    const stats = { type: 'inbound-rtp', kind: 'audio', trackIdentifier: 'voice', totalSamplesReceived: 96_000 * n };
    const buffer = { jitterBufferDelay: 20 * n, jitterBufferEmittedCount: 1_000 * n };
    awaitRepairs([receiver], [{ ...stats, ...buffer, ...totals }], 2_000 * n);
    if (senderReportsLoss) expectRepairs(receiver, 2_000 * n);
    return receiver.jitterBufferTarget;
  });
  return all.slice(1);
}

test.each([
  ['a clean call', times(5)],
  ['rare gaps', [gaps(1), ...times(14), gaps(1)]],
  ['loss without repair', times(5, { ...gaps(3), packetsLost: 12 })],
  ['jitter or a slow device', times(5, { ...gaps(3), nackCount: 0 })],
  ['loss that FEC hides', times(5, { ...gaps(2), concealedSamples: 960 })],
  ['pauses', times(5, { ...gaps(2), silentConcealedSamples: 4000 })],
])('%s: no delay is added', (_, intervals) => {
  expect(new Set(play(intervals))).toEqual(new Set([null]));
});

test('the second late repair lengthens the buffer, until they have ended', () => {
  expect(play([gaps(1), {}, gaps(1)])).toEqual([null, null, 180]);
  const targets = play([gaps(2), ...times(33)]);
  expect([targets[0], targets[15], targets[16], targets[32], targets[33]]).toEqual([180, 180, 170, 10, null]);
});

test.each(['packetsLost', 'fecPacketsReceived'])('without NACKs, %s shows that the gaps come from loss', (sign) => {
  expect(play([{ [sign]: 4 }, { ...gaps(2), nackCount: 0 }])).toEqual([null, 180]);
});

test("so does the sender's report", () => {
  expect(play([{}, { ...gaps(1), nackCount: 0 }], true)).toEqual([null, 180]);
});

test('a delay that does not help is given up for two minutes', () => {
  expect(play(times(20, gaps(1))).at(-1)).toBe(360);
  const targets = play(times(69, gaps(3)));
  expect(targets.slice(0, 9)).toEqual([180, 180, 240, 240, 300, 300, 360, 360, null]);
  expect(targets.slice(-2)).toEqual([null, 180]);
});
