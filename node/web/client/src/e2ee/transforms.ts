/** The encoded transforms of senders and receivers. A frame that cannot be encrypted or decrypted is dropped. */
import { isKeyframe, type Track } from './frame';
import type { Group } from './group';

/** The parts of RTCEncodedAudioFrame and RTCEncodedVideoFrame that are needed. */
export interface Frame {
  data: ArrayBuffer;
  getMetadata(): { mimeType?: string };
}

/** Whose track a receiver carries. */
export interface Source {
  owner: string;
  track: Track;
}

/** Changes a frame's data. @returns whether to pass the frame on */
export type Transform = (frame: Frame) => Promise<boolean>;

type Cipher = Pick<Group, 'encryptFrame' | 'decryptFrame'>;

/** In ms. */
const KEYFRAME_REQUEST_INTERVAL = 500;

export function encrypting(track: Track, cipher: () => Cipher | undefined): Transform {
  return async (frame) => {
    // Opus with DTX makes empty frames, which are not sent.
    if (frame.data.byteLength === 0) return true;
    // The first bytes of another codec are not known to be a mere header.
    if (track !== 'a0' && (frame.getMetadata().mimeType ?? 'video/VP8').toLowerCase() !== 'video/vp8') return false;
    const encrypted = await cipher()?.encryptFrame(track, new Uint8Array(frame.data));
    if (encrypted) frame.data = encrypted.buffer;
    return encrypted !== undefined;
  };
}

export function decrypting(source: () => Source | undefined, cipher: () => Cipher | undefined, requestKeyframe: () => void): Transform {
  let dropped = false;
  let requestedAt = -Infinity;
  return async (frame) => {
    const from = source();
    if (frame.data.byteLength === 0) return from?.track === 'a0';
    const decrypted = from && (await cipher()?.decryptFrame(from.owner, from.track, new Uint8Array(frame.data)));
    if (!decrypted || source()?.owner !== from.owner) {
      dropped = true;
      return false;
    }
    // A keyframe costs every receiver, so it is requested only once frames can be decrypted again.
    if (from.track === 'a0' || isKeyframe(decrypted)) dropped = false;
    if (dropped && performance.now() >= requestedAt + KEYFRAME_REQUEST_INTERVAL) {
      dropped = false;
      requestedAt = performance.now();
      requestKeyframe();
    }
    frame.data = decrypted.buffer;
    return true;
  };
}
