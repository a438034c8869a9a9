import { expect, test } from 'vitest';
import { WEAK_AFTER, RECOVERED_AFTER, STRONG, updateWeakness, nextUpdateAt } from '../src/meeting/weakness';

/** @param signs ms to whether the connection is degraded from then on @returns the times at which it became weak, recovered, and so on */
function turns(signs: [number, boolean][]): number[] {
  const found: number[] = [];
  let line = STRONG;
  for (let now = 0; now <= 60_000; now += 100) {
    const next = updateWeakness(line, signs.findLast(([from]) => from <= now)![1], now);
    if (next.weak !== line.weak) found.push(now);
    line = next;
  }
  return found;
}

test('a connection is weak after three seconds of degradation and recovers after five without', () => {
  expect([WEAK_AFTER, RECOVERED_AFTER]).toEqual([3_000, 5_000]);
  expect(turns([[0, false], [10_000, true], [20_000, false]])).toEqual([13_000, 25_000]);
});

test('signs that come and go change nothing', () => {
  const flutter = (from: number, every: number, signs: boolean): [number, boolean][] =>
    Array.from({ length: 8 }, (_, index) => [from + index * every, index % 2 === 0 ? signs : !signs]);
  expect(turns([[0, false], ...flutter(1_000, 2_900, true)])).toEqual([]);
  expect(turns([[0, true], ...flutter(5_000, 4_900, false)])).toEqual([3_000]);
});

test('it is known when to look again', () => {
  expect(nextUpdateAt(STRONG)).toBe(Infinity);
  const turned = updateWeakness(STRONG, true, 700);
  expect(nextUpdateAt(turned)).toBe(3_700);
  const weak = updateWeakness(turned, true, 3_700);
  expect(weak.weak).toBe(true);
  expect(nextUpdateAt(updateWeakness(weak, false, 10_000))).toBe(15_000);
});
