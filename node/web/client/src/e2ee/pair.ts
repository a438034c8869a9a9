/** What we share with one other participant's identity: the keys, and which of its counters we have seen. */
import type { Bytes } from './bytes';
import type { Track } from './frame';
import type { PairKeys } from './identity';
import { ReplayWindow } from './replay';
import type { Ciphertext, SFrameKey } from './sframe';

/** Each has its own replay window, because they overtake each other. */
export type Stream = Track | 'room chat' | 'private chat' | 'key messages';

/** In counters. A sender with audio and three layers of video uses about 140 a second. */
const WINDOW = 1024;

export class Pair {
  readonly #windows: Partial<Record<Stream, ReplayWindow>> = {};

  constructor(readonly keys: PairKeys) {}

  /** Returns the plaintext of what is authentic and has not been seen before. */
  async open(stream: Stream, key: SFrameKey, ciphertext: Ciphertext, metadata: Bytes): Promise<Bytes | undefined> {
    const plaintext = await key.decrypt(ciphertext, metadata);
    // A key message replaces all before it.
    const window = (this.#windows[stream] ??= new ReplayWindow(stream === 'key messages' ? 1 : WINDOW));
    return plaintext && window.accept(ciphertext.counter) ? plaintext : undefined;
  }
}
