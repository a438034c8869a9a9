/** The vectors are those of RFC 9605, appendices C.1 and C.3. */
import { hkdfSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { Bytes } from '../../src/e2ee/bytes';
import { SFrameKey, encodeHeader, parseCiphertext, ratchet } from '../../src/e2ee/sframe';

const bytes = (hex: string): Bytes => new Uint8Array(Buffer.from(hex, 'hex'));

describe('the SFrame header', () => {
  it.each([
    [0n, 0n, '00'],
    [1n, 0xffffffn, '1affffff'],
    [0xffn, 0xffffffffffffn, '8dffffffffffffff'],
    [0xffffn, 1n, '91ffff'],
    [0x10000n, 0x1000000n, 'ab01000001000000'],
    [0xffffffffn, 0xffn, 'b8ffffffffff'],
    [0xffffffffffffn, 0x100n, 'd9ffffffffffff0100'],
    [0xffffffffffffffn, 0x100000000000000n, 'efffffffffffffff0100000000000000'],
    [0xffffffffffffffffn, 0xffffn, 'f9ffffffffffffffffffff'],
  ])('of key id %s and counter %s is that of the RFC', (kid, counter, hex) => {
    const header = bytes(hex);
    expect(encodeHeader(kid, counter)).toEqual(header);
    expect(parseCiphertext(bytes(`${hex}2a`))).toEqual({ kid, counter, header, body: bytes('2a') });
    for (let length = 0; length < header.length; length++) expect(parseCiphertext(header.slice(0, length))).toBeUndefined();
  });

  it('has values up to 7 in its first byte', () => {
    expect(encodeHeader(7n, 8n)).toEqual(bytes('7808'));
    expect(parseCiphertext(bytes('8708'))).toMatchObject({ kid: 8n, counter: 7n });
  });
});

describe('AES_128_GCM_SHA256_128', () => {
  const baseKey = bytes('000102030405060708090a0b0c0d0e0f');
  const metadata = bytes('4945544620534672616d65205747');
  const plaintext = bytes('64726166742d696574662d736672616d652d656e63');
  const ciphertext = bytes('9901234567b7412c2513a1b66dbb48841bbaf17f598751176ad847681a69c6d0b091c07018ce4adb34eb');
  const decrypt = async (data: Bytes, more = metadata): Promise<Bytes | undefined> => {
    const parsed = parseCiphertext(data);
    return parsed && new SFrameKey(baseKey, 0x123n, 'decrypt').decrypt(parsed, more);
  };

  it('encrypts and decrypts as in the RFC', async () => {
    expect(await new SFrameKey(baseKey, 0x123n, 'encrypt').encrypt(0x4567n, metadata, plaintext)).toEqual(ciphertext);
    expect(await decrypt(ciphertext)).toEqual(plaintext);
  });

  it('refuses any changed byte, any truncation and other metadata', async () => {
    for (let at = 0; at < ciphertext.length; at++) {
      expect(await decrypt(ciphertext.with(at, ciphertext[at]! ^ 1))).toBeUndefined();
      expect(await decrypt(ciphertext.slice(0, at))).toBeUndefined();
    }
    expect(await decrypt(ciphertext, metadata.slice(1))).toBeUndefined();
  });

  it('does not encrypt with a key for decryption', async () => {
    await expect(new SFrameKey(baseKey, 0x123n, 'decrypt').encrypt(0n, metadata, plaintext)).rejects.toThrow();
  });

  it('ratchets as section 5.1 says', async () => {
    expect(await ratchet(baseKey)).toEqual(new Uint8Array(hkdfSync('sha256', baseKey, '', 'SFrame 1.0 Ratchet', 32)));
  });
});
