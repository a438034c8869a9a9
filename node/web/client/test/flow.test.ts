import { expect, test } from 'vitest';
import { FlowWatch } from '../src/media/flow';

/** @param checks how many have come in all, at each look */
const looks = (received: number[], checks: number[] = []) => {
  const watch = new FlowWatch();
  return received.map((bytes, k) => watch.poll({ bytes, checks: checks[k] ?? 0 }));
};
const nothing = undefined;

test('what flowed and has not come for two looks has stopped, once, until it flows again', () => {
  expect(looks([1, 2, 3, 4, 4, 4, 4, 4, 5, 6])).toEqual([nothing, nothing, nothing, nothing, nothing, 'stopped', nothing, nothing, 'flows', nothing]);
});

test('a single look without anything new is none', () => {
  expect(looks([1, 2, 3, 4, 4, 5, 5, 6, 7]).every((flow) => flow === nothing)).toBe(true);
});

test('what comes now and then never stops', () => {
  expect(looks([0, 0, 1, 1, 1, 2, 3, 3, 3, 3, 4, 4, 4]).every((flow) => flow === nothing)).toBe(true);
});

test('where everybody is muted the node is heard by its checks', () => {
  const muted = Array.from({ length: 16 }, () => 7);
  expect(looks(muted, [1, 1, 1, 2, 2, 2, 3, 3, 3, 4, 4, 5, 5, 5, 6, 6]).every((flow) => flow === nothing)).toBe(true);
  expect(looks(muted.slice(0, 9), [1, 1, 1, 1, 1, 1, 1, 1, 2])).toEqual([nothing, nothing, nothing, 'stopped', nothing, nothing, nothing, nothing, 'flows']);
});

test('media that stops is no sign of a dead node in the moment in which a check comes', () => {
  expect(looks([1, 2, 3, 4, 4, 4, 4], [1, 1, 1, 1, 1, 2, 2])).toEqual([nothing, nothing, nothing, nothing, nothing, nothing, 'stopped']);
});
