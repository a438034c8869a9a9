/** SFrame (RFC 9605) with the cipher suite AES_128_GCM_SHA256_128. */
import { concat, fromBigEndian, toBigEndian, utf8, type Bytes } from './bytes';
import { hkdf } from './kdf';

const CIPHER_SUITE = [0, 4];
const KEY_LENGTH = 16;
const NONCE_LENGTH = 12;
/** In either half of the config byte: the value follows, and the other three bits are its length minus one. */
const EXTENDED = 8;

export interface Ciphertext {
  kid: bigint;
  counter: bigint;
  header: Bytes;
  /** the encrypted data and its tag */
  body: Bytes;
}

export function encodeHeader(kid: bigint, counter: bigint): Bytes {
  const [k, kidBytes] = encodeField(kid);
  const [c, counterBytes] = encodeField(counter);
  return concat([(k << 4) | c], kidBytes, counterBytes);
}

function encodeField(value: bigint): [bits: number, bytes: ArrayLike<number>] {
  if (value < EXTENDED) return [Number(value), []];
  const length = Math.ceil(value.toString(16).length / 2);
  return [EXTENDED | (length - 1), toBigEndian(value, length)];
}

/** Returns undefined if the header is truncated. Nothing in the result is authenticated yet. */
export function parseCiphertext(data: Bytes): Ciphertext | undefined {
  const config = data[0] ?? 0;
  let at = 1;
  const field = (bits: number): bigint => (bits < EXTENDED ? BigInt(bits) : fromBigEndian(data.subarray(at, (at += bits - EXTENDED + 1))));
  const kid = field(config >> 4);
  const counter = field(config & 0xf);
  return at > data.length ? undefined : { kid, counter, header: data.subarray(0, at), body: data.subarray(at) };
}

/** Returns the next base key of a sender (5.1). */
export function ratchet(baseKey: Bytes): Promise<Bytes> {
  return hkdf(baseKey, utf8('SFrame 1.0 Ratchet'));
}

/** The key and salt of one key id. It either encrypts or decrypts, never both (4.4.1). */
export class SFrameKey {
  readonly #derived: Promise<[key: CryptoKey, salt: bigint]>;

  constructor(
    baseKey: Bytes | Promise<Bytes>,
    private readonly kid: bigint,
    usage: 'encrypt' | 'decrypt',
  ) {
    const expand = async (what: string, length: number): Promise<Bytes> =>
      hkdf(await baseKey, concat(utf8(`SFrame 1.0 Secret ${what} `), toBigEndian(kid, 8), CIPHER_SUITE), length);
    this.#derived = Promise.all([
      expand('key', KEY_LENGTH).then((key) => crypto.subtle.importKey('raw', key, 'AES-GCM', false, [usage])),
      expand('salt', NONCE_LENGTH).then(fromBigEndian),
    ]);
  }

  /** @param counter must never be used twice with this key */
  async encrypt(counter: bigint, metadata: Bytes, plaintext: Bytes): Promise<Bytes> {
    const [key, salt] = await this.#derived;
    const header = encodeHeader(this.kid, counter);
    return concat(header, new Uint8Array(await crypto.subtle.encrypt(gcm(salt ^ counter, header, metadata), key, plaintext)));
  }

  /** Returns undefined unless the ciphertext and the metadata are authentic. */
  async decrypt({ counter, header, body }: Ciphertext, metadata: Bytes): Promise<Bytes | undefined> {
    const [key, salt] = await this.#derived;
    try {
      return new Uint8Array(await crypto.subtle.decrypt(gcm(salt ^ counter, header, metadata), key, body));
    } catch {
      return undefined;
    }
  }
}

function gcm(nonce: bigint, header: Bytes, metadata: Bytes): AesGcmParams {
  return { name: 'AES-GCM', iv: toBigEndian(nonce, NONCE_LENGTH), additionalData: concat(header, metadata) };
}
