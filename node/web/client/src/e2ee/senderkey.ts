/** The secret of a sender key, and the SFrame keys for media and for the room's chat that derive from it. */
import type { Bytes } from './bytes';
import type { Secrets } from './engine';
import { hkdf, label } from './kdf';
import { keyIndex, type Key } from './keyring';
import { SFrameKey, ratchet } from './sframe';

export const BASE_KEY_LENGTH = 32;

export type Use = 'media' | 'chat';

export interface SenderSecret {
  readonly baseKey: Promise<Bytes>;
  readonly usage: 'encrypt' | 'decrypt';
  /** made when first needed */
  readonly derived: Partial<Record<Use, SFrameKey>>;
}

export const senderSecrets: Secrets<SenderSecret> = {
  random: () => ({ baseKey: Promise.resolve(crypto.getRandomValues(new Uint8Array(BASE_KEY_LENGTH))), usage: 'encrypt', derived: {} }),
  ratchet: ({ baseKey, usage }) => ({ baseKey: baseKey.then(ratchet), usage, derived: {} }),
};

export function sframeKey(owner: string, key: Key<SenderSecret>, use: Use): SFrameKey {
  const { baseKey, usage, derived } = key.secret;
  return (derived[use] ??= new SFrameKey(
    use === 'media' ? baseKey : baseKey.then((bytes) => hkdf(bytes, label('room chat'))),
    (BigInt(`0x${owner}`) << 16n) | BigInt(keyIndex(key)),
    usage,
  ));
}

export function splitKid(kid: bigint): { owner: string; index: number } {
  return { owner: (kid >> 16n).toString(16).padStart(8, '0'), index: Number(kid & 0xffffn) };
}
