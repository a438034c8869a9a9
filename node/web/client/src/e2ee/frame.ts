/**
 * The format of an encrypted frame: `clear bytes | SFrame header | ciphertext | tag`. The node rewrites SSRCs and
 * timestamps, so they are not authenticated.
 */
import { concat, utf8, type Bytes } from './bytes';

/** The end of a source's name: microphone, camera or screen. */
export type Track = 'a0' | 'v0' | 'v1';

/** VP8's uncompressed data chunk (RFC 6386 9.1), from which the node and the browser read frame type and size. */
const KEYFRAME_HEADER = 10;
const DELTA_HEADER = 3;

export function isKeyframe(vp8: Bytes): boolean {
  return ((vp8[0] ?? 1) & 1) === 0;
}

/**
 * Splits a frame, encrypted or not, after its clear bytes.
 * @returns also SFrame's metadata. It names the track, so that a frame cannot be played again on another one.
 */
export function splitFrame(track: Track, frame: Bytes): { clear: Bytes; rest: Bytes; metadata: Bytes } {
  const length = track === 'a0' ? 0 : isKeyframe(frame) ? KEYFRAME_HEADER : DELTA_HEADER;
  const clear = frame.subarray(0, length);
  return { clear, rest: frame.subarray(length), metadata: concat(utf8(track), clear) };
}

/** Returns the track of a source, or undefined if the name is not one of this owner's sources of this kind. */
export function trackOf(kind: string, owner: string, source: string): Track | undefined {
  const tracks: Track[] = kind === 'audio' ? ['a0'] : ['v0', 'v1'];
  return tracks.find((track) => source === `${owner}-${track}`);
}
