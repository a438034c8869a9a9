/**
 * Decides by how many levels video is reduced for a device that lacks CPU time. Times are in ms.
 *
 * A device that copes with less video shows no sign of whether it could take more. So after a minute without overload
 * it tries, level by level, and gives up quickly.
 */
import type { Load } from '../bridge/report';

const MAX_LEVEL = 2;
/** A device is overloaded if so many of the last `WINDOW` reports are slow. */
const SLOW_REPORTS = 3;
const SLOW_REPORTS_ON_TRIAL = 2;
const WINDOW = 5;
/** until a reduction has taken effect */
const SETTLE_TIME = 5_000;
const CALM_TIME = 60_000;
const TRIAL_TIME = 10_000;

const MAX_LAG = 50;
const MAX_ENCODING = 0.85;
const MAX_DROPPED = 0.2;
const MAX_DECODE_TIME = 10;
const MAX_MISSED_AUDIO = 0.004;

/** A fast decoder drops frames too, when the network delivers them in bursts. */
function isSlow({ lag, dropped, decodeTime, encoding }: Load): boolean {
  return lag >= MAX_LAG || encoding >= MAX_ENCODING || (dropped >= MAX_DROPPED && decodeTime >= MAX_DECODE_TIME);
}

/** A microphone with large buffers falls behind in single reports, and catches up in others. */
function missesAudio(loads: readonly Load[]): boolean {
  const missed = loads.map(({ missedAudio }) => missedAudio);
  const withoutWorst = missed.reduce((sum, share) => sum + share) - Math.max(...missed);
  return withoutWorst / (WINDOW - 1) >= MAX_MISSED_AUDIO;
}

export class Relief {
  #level = 0;
  #recent: Load[] = [];
  #overloadedAt = -Infinity;
  /** The microphone misses audio at the last level too, so video is not the cause. */
  #stuttersAnyway = false;

  /** Call it with every report. @returns the level, 0 for full video */
  take(load: Load, now: number): number {
    const calm = now - this.#overloadedAt;
    const trials = Math.max(0, Math.floor((calm - CALM_TIME) / TRIAL_TIME) + 1);
    const onTrial = trials > 0 && trials <= this.#level;
    const level = Math.max(0, this.#level - trials);
    if (calm < SETTLE_TIME) return level;
    this.#recent = [...this.#recent, load].slice(-WINDOW);
    const slow = this.#recent.filter(isSlow).length >= (onTrial ? SLOW_REPORTS_ON_TRIAL : SLOW_REPORTS);
    // Missed audio has other causes too, so it starts no relief.
    const misses = level > 0 && missesAudio(this.#recent);
    if (level === 0 || level === MAX_LEVEL) this.#stuttersAnyway = misses;
    const stutters = misses && !this.#stuttersAnyway;
    if (!slow && !stutters) return level;
    this.#level = Math.min(level + 1, MAX_LEVEL);
    this.#recent = [];
    this.#overloadedAt = now;
    return this.#level;
  }
}
