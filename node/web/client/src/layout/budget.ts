/** Limits how much video a device receives and sends. */
import { cameraBitrate } from '../media/sending';

export interface Budget {
  /** the most tiles at once, with the self view */
  readonly tiles: number;
  /** of all cameras and microphones on the wire, in bit/s; shared screens are not counted */
  readonly bitrate: number;
  /** the greatest height of our own camera */
  readonly sentHeight: number;
}

export const DESKTOP: Budget = { tiles: 24, bitrate: 9_000_000, sentHeight: Infinity };
export const PHONE: Budget = { tiles: 6, bitrate: 1_900_000, sentHeight: Infinity };
export const DATA_SAVER: Budget = { tiles: 4, bitrate: 1_200_000, sentHeight: 360 };
/** For a device that is too slow even with the data saver: every camera at its smallest. */
export const MINIMAL: Budget = { tiles: 4, bitrate: 0, sentHeight: 180 };

const SMALLEST = 180;
/** These three are explained in deploy/docs/develop/bandwidth.md. */
const VIDEO_OVERHEAD = 1.1;
const AUDIO_BITRATE = 64_000;
const FORWARDED_MICROPHONES = 7;

export interface Request {
  readonly height: number;
  readonly large: boolean;
}

/**
 * Halves the heights of cameras until they fit the budget: tiles before large videos, higher before lower, later before
 * earlier.
 * @param others the number of other participants, any of whom may speak
 * @returns the height of each camera
 */
export function fit(cameras: readonly Request[], budget: Budget, others: number): number[] {
  const bitrate = (budget.bitrate - Math.min(others, FORWARDED_MICROPHONES) * AUDIO_BITRATE) / VIDEO_OVERHEAD;
  const all = cameras.map((camera) => ({ ...camera }));
  while (all.reduce((sum, { height }) => sum + cameraBitrate(height), 0) > bitrate) {
    const next = all.filter(({ height }) => height > SMALLEST).sort((a, b) => Number(b.large) - Number(a.large) || a.height - b.height).at(-1);
    if (!next) break;
    next.height /= 2;
  }
  return all.map(({ height }) => height);
}
