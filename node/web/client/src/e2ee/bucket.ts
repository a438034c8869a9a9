/** A token bucket. Times are in ms. */
export class Bucket {
  /** when the bucket will be full again */
  #full = -Infinity;

  constructor(
    private readonly perSecond: number,
    private readonly burst: number,
  ) {}

  take(now: number): boolean {
    const interval = 1000 / this.perSecond;
    const full = Math.max(this.#full, now) + interval;
    if (full - now > this.burst * interval) return false;
    this.#full = full;
    return true;
  }
}
