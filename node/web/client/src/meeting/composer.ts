/**
 * The chat message that is being written. After a private message arrives, the next message goes to its sender, so that
 * a reply does not reach everybody by accident. The recipient of a draft never changes by itself.
 */
import { signal } from '@preact/signals';

export class Composer {
  readonly draft = signal('');
  /** endpoint id of a private message's recipient, '' for everyone */
  readonly to = signal('');
  /** the sender of a private message that arrived while there was a draft */
  #waiting = '';

  address(to: string): void {
    this.to.value = to;
    this.#waiting = '';
  }

  /** Clears the draft after it was sent. */
  sent(): void {
    this.draft.value = '';
    if (this.#waiting !== '') this.receivedPrivately(this.#waiting);
  }

  /** A recipient that is already chosen stays, or a secret for one person could go to another. */
  receivedPrivately(from: string): void {
    if (this.to.value !== '') return;
    if (this.draft.value === '') this.address(from);
    else this.#waiting = from;
  }
}
