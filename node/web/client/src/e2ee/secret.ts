/** The secret in the link of an encrypted meeting. The page needs this file before it loads the rest of the folder. */
import { fromBase64url, toBase64url } from './base64url';

const SECRET_LENGTH = 32;

/** Returns a new value for `#key=`. */
export function makeSecret(): string {
  return toBase64url(crypto.getRandomValues(new Uint8Array(SECRET_LENGTH)));
}

/** Returns the bytes of a value of `#key=`, or undefined if it is damaged. */
export function parseSecret(text: string): Uint8Array<ArrayBuffer> | undefined {
  const bytes = fromBase64url(text);
  return bytes?.length === SECRET_LENGTH ? bytes : undefined;
}

/** Whether this browser can encrypt a meeting. WebCrypto needs a secure context. */
export function canEncrypt(): boolean {
  return typeof RTCRtpScriptTransform === 'function' && globalThis.crypto?.subtle !== undefined;
}
