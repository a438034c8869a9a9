/** Sends the receiver video constraints to the node when they are due. */
import { Constraints, SETTLE_TIME, type Wanted } from '../bridge/constraints';

export class Sizes {
  readonly #constraints = new Constraints();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly send: (message: object) => void) {}

  /** Sets the heights at which remote videos are displayed. */
  want(wanted: Wanted): void {
    this.#constraints.want(wanted, performance.now());
    this.#schedule();
  }

  /** Sends the constraints for a new session, once the layout of the room has been measured. */
  prepare(): void {
    this.#constraints.forget(performance.now() + SETTLE_TIME);
    this.#schedule();
  }

  /** Sends the constraints on a new channel. */
  begin(): void {
    this.#constraints.forget(performance.now());
    this.#flush();
  }

  end(): void {
    clearTimeout(this.#timer);
  }

  #flush(): void {
    const message = this.#constraints.take(performance.now());
    if (message) this.send(message);
    this.#schedule();
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const { due } = this.#constraints;
    if (due < Infinity) this.#timer = setTimeout(() => this.#flush(), due - performance.now());
  }
}
