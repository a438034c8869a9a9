/** The keys that we hold of one other sender. Times are in ms. */

/** A sender key (RFC 9605 5.1). The engine never looks into a secret, so it has no asynchronous steps. */
export interface Key<Secret> {
  /** counts the sender's random keys, from 1 */
  readonly generation: number;
  /** how often the random key has been ratcheted */
  readonly step: number;
  readonly secret: Secret;
}

export const MAX_STEP = 0xff;
/** How long a key stays after its successor is known, for frames and chat that are late. */
export const KEY_RETENTION = 10_000;
const MAX_KEYS = 64;

/** Returns the lower 16 bits of a key id: 8 of the generation, and the step. */
export function keyIndex({ generation, step }: Key<unknown>): number {
  return ((generation & 0xff) << 8) | step;
}

export class Keyring<Secret> {
  /** the oldest first */
  #held: { key: Key<Secret>; expires: number }[] = [];

  constructor(private readonly ratchet: (key: Key<Secret>) => Key<Secret>) {}

  /** the newest generation, 0 for none */
  get generation(): number {
    return this.#held.at(-1)?.key.generation ?? 0;
  }

  /** Keeps a key that its sender has given us or has used. Older keys begin to expire. */
  add(key: Key<Secret>, now: number): void {
    if (this.#held.some((held) => compare(held.key, key) === 0)) return;
    const older = this.#held.filter((held) => compare(held.key, key) < 0);
    const newer = this.#held.slice(older.length);
    // A ratchet step must not outlive its generation, which somebody who has left may hold.
    const base = older.findLast((held) => held.key.generation === key.generation);
    const expires = newer.length > 0 ? Math.min(base?.expires ?? Infinity, now + KEY_RETENTION) : Infinity;
    for (const held of older) held.expires = Math.min(held.expires, now + KEY_RETENTION);
    this.#held = [...older, { key, expires }, ...newer].slice(-MAX_KEYS);
  }

  /** Returns the key with this index, by ratcheting if need be. The index may be forged, so the result is not kept. */
  find(index: number): Key<Secret> | undefined {
    let key = this.#held.findLast((held) => keyIndex(held.key) >> 8 === index >> 8 && keyIndex(held.key) <= index)?.key;
    while (key && keyIndex(key) < index) key = this.ratchet(key);
    return key;
  }

  /** Whether a key that was not found may yet come. Senders never give out past keys. */
  expects(index: number): boolean {
    const ahead = ((index >> 8) - this.generation) & 0xff;
    return this.generation === 0 || (ahead > 0 && ahead < 0x80);
  }

  expire(now: number): void {
    if (this.#held.some(({ expires }) => expires <= now)) this.#held = this.#held.filter(({ expires }) => expires > now);
  }
}

function compare(a: Key<unknown>, b: Key<unknown>): number {
  return a.generation - b.generation || a.step - b.step;
}
