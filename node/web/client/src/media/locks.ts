/** The media that the user may not turn on, because moderators have not allowed it. */
import { signal } from '@preact/signals';
import type { MediaType } from '../xmpp/avmoderation';

export class Locks {
  readonly locked = signal<readonly MediaType[]>([]);
  /** Called when the user tries to turn on what is locked. */
  onRefused: (type: MediaType) => void = () => undefined;

  has(type: MediaType): boolean {
    return this.locked.value.includes(type);
  }

  permits(type: MediaType): boolean {
    const locked = this.locked.peek().includes(type);
    if (locked) this.onRefused(type);
    return !locked;
  }
}
