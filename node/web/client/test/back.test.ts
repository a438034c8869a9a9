import { expect, test } from 'vitest';
import { BackStack } from '../src/ui/back';

/** A history whose traversals finish when `settle` is called. */
function browser() {
  const states: unknown[] = [null];
  const traversals: number[] = [];
  let at = 0;
  const stack = new BackStack({
    get state() {
      return states[at];
    },
    pushState: (state) => void states.splice(++at, Infinity, state),
    go: (delta = 0) => void traversals.push(delta),
  });
  /** @returns the position in the history */
  const settle = (...presses: number[]): number => {
    traversals.push(...presses);
    while (traversals.length > 0) {
      at += traversals.shift()!;
      stack.moved();
    }
    return at;
  };
  const closed: string[] = [];
  return { settle, closed, open: (name: string) => stack.add(() => closed.push(name)) };
}

test('Back closes the last thing that was opened, and Forward reopens nothing', () => {
  const { open, settle, closed } = browser();
  open('room');
  open('chat');
  expect([settle(-1), closed]).toEqual([1, ['chat']]);
  expect([settle(1), closed]).toEqual([1, ['chat']]);
  expect([settle(-1), closed]).toEqual([0, ['chat', 'room']]);
});

test('what is closed by its button leaves no entry, even if something else opens at once', () => {
  const { open, settle, closed } = browser();
  const leave = open('room');
  open('dialog')();
  const close = open('chat');
  expect([settle(), closed]).toEqual([2, []]);
  close();
  leave();
  expect([settle(), closed]).toEqual([0, []]);
});
