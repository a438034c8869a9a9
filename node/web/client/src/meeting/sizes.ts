/** Tells the node in which sizes pictures are to come, when it is time for that. */
import { Constraints, type Wanted } from '../bridge/constraints';

export class Sizes {
  readonly #constraints = new Constraints();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly send: (message: object) => void) {}

  /** Others are seen in these sizes from now on. */
  want(wanted: Wanted): void {
    this.#constraints.want(wanted, performance.now());
    this.#schedule();
  }

  /** Tells a node that knows nothing yet. */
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
