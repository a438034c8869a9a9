import { expect, test } from 'vitest';
import { SignalDetector, SpeechDetector } from '../src/media/voice';

/** Returns the seconds of one minute at which a muted user is reminded. */
function reminders(level: (time: number) => number): number[] {
  const detector = new SpeechDetector();
  return Array.from({ length: 600 }, (_, step) => step * 100).filter((time) => detector.add(level(time), time)).map((time) => Math.floor(time / 1000));
}

const speech = (time: number): number => (time % 700 < 500 ? -22 : -45);

test('speech is reported every 30 s, but not the end of a sentence, a cough or a fan', () => {
  expect(reminders(speech)).toEqual([4, 34]);
  expect(reminders((time) => (time >= 10_000 && time < 12_000 ? speech(time) : -60))).toEqual([10]);
  expect(reminders((time) => (time < 2_000 ? speech(time) : -60))).toEqual([]);
  expect(reminders((time) => (time % 5_000 < 400 ? -10 : -60))).toEqual([]);
  expect(reminders((time) => -25 + Math.sin(time))).toEqual([]);
  expect(reminders(() => -Infinity)).toEqual([]);
});

test('a microphone is silent after 8 s without any signal; a quiet room is a signal', () => {
  const detector = new SignalDetector();
  expect([1_000, 8_900, 9_000].map((time) => detector.add(-Infinity, time))).toEqual([undefined, undefined, 'silent']);
  expect(detector.add(-75, 9_100)).toBe('signal');
});
