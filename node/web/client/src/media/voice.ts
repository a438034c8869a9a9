/** Draws conclusions from a microphone's level. Levels are in dBFS and times in ms. */

/** Even a quiet room is louder than this. A microphone that is switched off or blocked by the system is not. */
const SILENCE_LEVEL = -90;
const SILENCE_TIME = 8_000;

/** Decides whether a microphone delivers any signal at all. */
export class SignalDetector {
  #since: number | undefined;

  /** @returns undefined while it is too early to tell */
  add(level: number, now: number): 'signal' | 'silent' | undefined {
    this.#since ??= now;
    if (level > SILENCE_LEVEL) return 'signal';
    return now - this.#since >= SILENCE_TIME ? 'silent' : undefined;
  }
}

const SPEECH_LEVEL = -35;
const SPEECH_WINDOW = 2_000;
/** A cough or a door is loud for less of the window than this. */
const SPEECH_SHARE = 0.4;
/** Speech rises and falls by at least this many dB within the window. A fan does not. */
const SPEECH_RANGE = 8;
const REMINDER_INTERVAL = 30_000;

/** Decides when to remind a muted user who is speaking. */
export class SpeechDetector {
  #window: { level: number; at: number }[] = [];
  #quietUntil: number | undefined;

  add(level: number, now: number): boolean {
    this.#window = [...this.#window.filter(({ at }) => now - at < SPEECH_WINDOW), { level, at: now }];
    // The user may finish a sentence after muting.
    this.#quietUntil ??= now + 2 * SPEECH_WINDOW;
    const levels = this.#window.map((reading) => reading.level);
    const loud = levels.filter((one) => one > SPEECH_LEVEL).length;
    if (now < this.#quietUntil || loud < SPEECH_SHARE * levels.length || Math.max(...levels) - Math.min(...levels) < SPEECH_RANGE) return false;
    this.#quietUntil = now + REMINDER_INTERVAL;
    return true;
  }
}
