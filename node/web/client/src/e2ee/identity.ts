/** Our ECDH key for one stay in one room, the proof that we have the link, and the keys that we share with one other participant. */
import { fromBase64url, toBase64url } from './base64url';
import type { Bytes } from './bytes';
import { hkdf, label } from './kdf';
import { SFrameKey } from './sframe';

/** The attributes `key` and `mac` of `<e2ee/>` in presence. */
export interface Proof {
  key: string;
  mac: string;
}

/** Each direction has its own key, so a message cannot be reflected to its sender. */
export interface Duplex {
  send: SFrameKey;
  receive: SFrameKey;
}

export interface PairKeys {
  keyMessages: Duplex;
  privateChat: Duplex;
}

const P256 = { name: 'ECDH', namedCurve: 'P-256' };
const CHECK_LENGTH = 16;

/** An endpoint id is the upper 32 bits of its sender's key ids. */
export function isEndpoint(id: string): boolean {
  return /^[0-9a-f]{8}$/.test(id);
}

/** Returns the value by which the node tells links apart. */
export async function checkValue(secret: Bytes): Promise<string> {
  return toBase64url(await hkdf(secret, label('check'), CHECK_LENGTH));
}

export class Identity {
  private constructor(
    readonly proof: Proof,
    private readonly room: string,
    private readonly endpoint: string,
    private readonly privateKey: CryptoKey,
    private readonly proofKey: CryptoKey,
    private readonly pairSalt: Bytes,
  ) {}

  static async create(secret: Bytes, room: string, endpoint: string): Promise<Identity> {
    const { subtle } = crypto;
    const { privateKey, publicKey } = await subtle.generateKey(P256, false, ['deriveBits']);
    const key = toBase64url(new Uint8Array(await subtle.exportKey('raw', publicKey)));
    const proofKey = await subtle.importKey('raw', await hkdf(secret, label('proof key')), { name: 'HMAC', hash: 'SHA-256' }, false, ['sign', 'verify']);
    const mac = toBase64url(new Uint8Array(await subtle.sign('HMAC', proofKey, label('proof', room, endpoint, key))));
    return new Identity({ key, mac }, room, endpoint, privateKey, proofKey, await hkdf(secret, label('pair salt')));
  }

  /** Returns undefined unless somebody with the link has made the proof for this room and endpoint. */
  async pair(endpoint: string, { key, mac }: Proof): Promise<PairKeys | undefined> {
    const { subtle } = crypto;
    const [point, signature] = [fromBase64url(key), fromBase64url(mac)];
    if (!point || !signature || !isEndpoint(endpoint) || endpoint === this.endpoint) return undefined;
    if (!(await subtle.verify('HMAC', this.proofKey, signature, label('proof', this.room, endpoint, key)))) return undefined;
    let shared: Bytes;
    try {
      // The import rejects a point that is not on the curve.
      const publicKey = await subtle.importKey('raw', point, P256, false, []);
      shared = new Uint8Array(await subtle.deriveBits({ name: 'ECDH', public: publicKey }, this.privateKey, 256));
    } catch {
      return undefined;
    }
    const ours = [this.endpoint, this.proof.key];
    const theirs = [endpoint, key];
    const duplex = (purpose: 'key messages' | 'private chat'): Duplex => ({
      send: new SFrameKey(hkdf(shared, label(purpose, this.room, ...ours, ...theirs), 32, this.pairSalt), 0n, 'encrypt'),
      receive: new SFrameKey(hkdf(shared, label(purpose, this.room, ...theirs, ...ours), 32, this.pairSalt), 0n, 'decrypt'),
    });
    return { keyMessages: duplex('key messages'), privateChat: duplex('private chat') };
  }
}
