/**
 * The chat message that is being written. After a private message arrives, the next message goes to its sender, so that
 * a reply does not reach everybody by accident. The recipient of a draft never changes by itself.
 */
import { signal } from '@preact/signals';

export class Composer {
  readonly draft = signal('');
  /** endpoint id of a private message's recipient, '' for everyone */
  readonly to = signal('');
  /** the sender of a private message that arrived during a draft to everyone */
  #waiting = '';

  /** Whether the draft is to everyone, but could be meant as a reply to a private message. */
  get ambiguous(): boolean {
    return this.#waiting !== '';
  }

  address(to: string): void {
    this.to.value = to;
    this.#waiting = '';
  }

  edit(draft: string): void {
    this.draft.value = draft;
    if (this.ambiguous && this.#blank()) this.address(this.#waiting);
  }

  /** @param reading whether the user is looking at the chat, and so may be about to write to the selected person */
  receivedPrivately(from: string, reading: boolean): void {
    const toEveryone = this.to.value === '';
    if (this.#blank() && (toEveryone || !reading)) this.address(from);
    else if (toEveryone) this.#waiting = from;
  }

  #blank(): boolean {
    return this.draft.value.trim() === '';
  }
}
