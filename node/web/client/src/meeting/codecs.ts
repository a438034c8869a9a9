/** The video codec that we send follows what the other occupants accept. A recorder accepts only VP8. */
import { signal, type Signal } from '@preact/signals';
import { acceptedFirst } from '../jingle/codecs';

export class SendCodecs {
  /** the preferred first */
  readonly order: Signal<readonly string[]>;
  /** by nick */
  readonly #accepted = new Map<string, readonly string[]>();

  constructor(private readonly preferred: readonly string[]) {
    this.order = signal(preferred);
  }

  /** @param codecs what an occupant accepts; empty if they do not say, or have left */
  set(nick: string, codecs: readonly string[]): void {
    if (codecs.length === 0) this.#accepted.delete(nick);
    else this.#accepted.set(nick, codecs);
    const order = acceptedFirst(this.preferred, [...this.#accepted.values()]);
    if (order.join() !== this.order.peek().join()) this.order.value = order;
  }

  reset(): void {
    this.#accepted.clear();
    this.order.value = this.preferred;
  }
}
