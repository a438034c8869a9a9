/** Accepts each counter once, and none that is too far behind the highest, like the replay list of SRTP (RFC 3711 3.3.2). */
export class ReplayWindow {
  #highest = -1n;
  /** bit n stands for the counter `highest - n` */
  #seen = 0n;

  /** @param size 1 accepts only rising counters */
  constructor(private readonly size: number) {}

  /** Call this only for an authentic counter, or a forged one would move the window. */
  accept(counter: bigint): boolean {
    const ahead = counter - this.#highest;
    if (ahead > 0) {
      this.#seen = ahead < this.size ? BigInt.asUintN(this.size, (this.#seen << ahead) | 1n) : 1n;
      this.#highest = counter;
      return true;
    }
    if (-ahead >= this.size || (this.#seen >> -ahead) & 1n) return false;
    this.#seen |= 1n << -ahead;
    return true;
  }
}
