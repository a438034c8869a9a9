import { expect, test } from 'vitest';
import { Constraints, receiverVideoConstraints, wantedHeight } from '../src/bridge/constraints';

/** What the node gives of each source after a message, as it reads it. */
const given = (message: object | undefined, ...sources: string[]): number[] => {
  const { defaultConstraints, constraints } = message as ReturnType<typeof parts>;
  return sources.map((source) => (constraints[source] ?? defaultConstraints).maxHeight);
};
const parts = (message: object) => message as { defaultConstraints: { maxHeight: number }; constraints: Record<string, { maxHeight: number }> };

test('constraints as the node reads them', () => {
  expect(receiverVideoConstraints({ heights: { 'a-v0': 180, 'a-v1': 2160, 'b-v0': 180 }, onStage: ['a-v1'] })).toEqual({
    colibriClass: 'ReceiverVideoConstraints',
    lastN: -1,
    onStageSources: ['a-v1'],
    defaultConstraints: { maxHeight: 180 },
    constraints: { 'a-v1': { maxHeight: 2160 } },
  });
  expect(given(receiverVideoConstraints({ heights: {}, onStage: [] }), 'first')).toEqual([720]);
});

test('of a thousand people in a strip those in sight are named: the node takes no longer list', () => {
  const people = Array.from({ length: 1000 }, (_, index) => [`${index}-v0`, index < 12 ? 180 : 0] as const);
  const message = receiverVideoConstraints({ heights: Object.fromEntries(people), onStage: [] });
  expect(Object.keys(parts(message).constraints)).toHaveLength(12);
  expect(given(message, '0-v0', '999-v0')).toEqual([180, 0]);
});

test('a tile asks for the size that fits it, a screen for all its pixels unless it is small', () => {
  expect([0, 90, 200, 201, 360, 400, 401, 2000].map((pixels) => wantedHeight(pixels))).toEqual([0, 180, 180, 360, 360, 360, 720, 720]);
  expect([0, 200, 201].map((pixels) => wantedHeight(pixels, true))).toEqual([0, 180, 2160]);
});

/** Runs what is due until a time. @returns when something was told, and what the node gives of a then */
function run(constraints: Constraints, until: number): [number, number][] {
  const told: [number, number][] = [];
  while (constraints.due <= until) {
    const now = constraints.due;
    const message = constraints.take(now);
    if (message) told.push([now, given(message, 'a')[0]!]);
  }
  return told;
}

test('a new layout is told in one message, at once', () => {
  const constraints = new Constraints();
  constraints.want({ heights: { a: 180, b: 180 }, onStage: [] }, 1000);
  constraints.want({ heights: { a: 720, b: 180 }, onStage: ['a'] }, 1016);
  expect(run(constraints, 10_000)).toEqual([[1050, 720]]);
  constraints.want({ heights: { a: 720, b: 180 }, onStage: ['a'] }, 10_000);
  expect(run(constraints, 20_000)).toEqual([]);
});

test('while a window is dragged the node is told every 300 ms at most, and how it ends', () => {
  const constraints = new Constraints();
  const told: [number, number][] = [];
  for (let now = 0; now < 1000; now += 16) {
    told.push(...run(constraints, now));
    constraints.want({ heights: { a: [180, 360, 720][(now / 16) % 3]! }, onStage: [] }, now);
  }
  constraints.want({ heights: { a: 180 }, onStage: [] }, 1000);
  told.push(...run(constraints, 10_000));
  expect(told.length).toBeGreaterThan(1);
  expect(told.length).toBeLessThanOrEqual(5);
  told.slice(1).forEach(([at], index) => expect(at - told[index]![0]).toBeGreaterThanOrEqual(300));
  expect(told.at(-1)![1]).toBe(180);
});

test('a hidden tab stops asking after a moment, and asks again at once', () => {
  const constraints = new Constraints();
  constraints.want({ heights: { a: 360, b: 360 }, onStage: [] }, 0);
  expect(run(constraints, 1000)).toEqual([[50, 360]]);
  constraints.want({ heights: { a: 0, b: 0 }, onStage: [] }, 1000);
  constraints.want({ heights: { a: 360, b: 360 }, onStage: [] }, 2000);
  constraints.want({ heights: { a: 0, b: 0 }, onStage: [] }, 3000);
  expect(run(constraints, 9000)).toEqual([[5000, 0]]);
  constraints.want({ heights: { a: 360, b: 360 }, onStage: [] }, 9000);
  expect(run(constraints, 9999)).toEqual([[9050, 360]]);
});

test('turning a page ends its videos at once, so that two pages are never received together', () => {
  const constraints = new Constraints();
  constraints.want({ heights: { a: 180, b: 0 }, onStage: [] }, 0);
  run(constraints, 1000);
  constraints.want({ heights: { a: 0, b: 180 }, onStage: [] }, 1000);
  expect(run(constraints, 9000)).toEqual([[1050, 0]]);
});

test('a node that has forgotten is told all again', () => {
  const constraints = new Constraints();
  constraints.want({ heights: { a: 360 }, onStage: [] }, 0);
  run(constraints, 1000);
  constraints.forget(1001);
  expect(run(constraints, 1001)).toEqual([[1001, 360]]);
});
