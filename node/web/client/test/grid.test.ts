import { expect, test } from 'vitest';
import { layout, places } from '../src/layout/grid';

test('tiles are as large as the box lets them be', () => {
  expect(layout(1, 1600, 900, 8)).toEqual({ columns: 1, width: 1600, height: 900 });
  expect(layout(2, 1608, 500, 8)).toEqual({ columns: 2, width: 800, height: 450 });
  expect(layout(2, 500, 1000, 8)).toEqual({ columns: 1, width: 499, height: 281 });
  expect(layout(4, 1608, 908, 8)).toMatchObject({ columns: 2 });
});

test('two people stand side by side, cut at the sides, also where the chat takes a quarter of the window', () => {
  const alone = layout(2, 1264, 690, 8, 1);
  const chatting = layout(2, 920, 690, 8, 1);
  expect(alone).toEqual({ columns: 2, width: 628, height: 628 });
  expect(chatting).toEqual({ columns: 2, width: 456, height: 456 });
  expect(layout(2, 344, 520, 8, 1).columns).toBe(1);
});

test.each([1, 16 / 9])('every tile fits, %f or more of its height wide', (narrowest) => {
  for (let tiles = 1; tiles <= 60; tiles++) {
    const { columns, width, height } = layout(tiles, 1280, 720, 8, narrowest);
    expect(width / height).toBeGreaterThan(narrowest - 0.03);
    const rows = Math.ceil(tiles / columns);
    expect(columns * width + (columns - 1) * 8).toBeLessThanOrEqual(1280);
    expect(rows * height + (rows - 1) * 8).toBeLessThanOrEqual(720);
    expect(width).toBeGreaterThan(0);
  }
});

test('a box without room has no tiles', () => {
  expect(layout(3, 0, 0, 8).height).toBe(0);
});

test('tiles stand in the middle of their box, the last row too', () => {
  const box = { width: 1000, height: 600 };
  expect(places(3, box, 8, { columns: 2, width: 400, height: 200 })).toEqual([
    { left: 96, top: 96, width: 400, height: 200 },
    { left: 504, top: 96, width: 400, height: 200 },
    { left: 300, top: 304, width: 400, height: 200 },
  ]);
});
