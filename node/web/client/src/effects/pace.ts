/** Decides whether an effect keeps up with real time. */

/** In milliseconds. */
const WINDOW = 2_000;
/** One slow window can be a stall, or the warm-up of the effect. */
const SLOW_WINDOWS = 3;

export class Pace {
  #since: number | undefined;
  #work = 0;
  #slowWindows = 0;

  /** @param minRate the least work per second that is fast enough */
  constructor(private readonly minRate: number) {}

  /**
   * @param work done since the last call
   * @returns true each time that the effect has been too slow for several windows in a row
   */
  add(work: number, now: number): boolean {
    this.#since ??= now;
    this.#work += work;
    const elapsed = now - this.#since;
    if (elapsed < WINDOW) return false;
    this.#slowWindows = this.#work / (elapsed / 1000) < this.minRate ? this.#slowWindows + 1 : 0;
    this.#since = now;
    this.#work = 0;
    return this.#slowWindows > 0 && this.#slowWindows % SLOW_WINDOWS === 0;
  }
}
