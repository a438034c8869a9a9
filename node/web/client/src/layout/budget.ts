/** Limits how much video a device receives. */
import { cameraBitrate } from '../media/sending';

export interface Budget {
  /** the most tiles at once, with the self view */
  readonly tiles: number;
  /** of all cameras together, in bit/s */
  readonly bitrate: number;
}

export const DESKTOP: Budget = { tiles: 24, bitrate: 8_000_000 };
/** With packet headers and audio, this stays below 2 Mbit/s. */
export const PHONE: Budget = { tiles: 8, bitrate: 1_500_000 };
export const DATA_SAVER: Budget = { tiles: 4, bitrate: 700_000 };

const SMALLEST = 180;

export interface Request {
  readonly height: number;
  readonly large: boolean;
}

/**
 * Halves the heights of cameras until they fit the bitrate: tiles before large videos, higher before lower, later before
 * earlier.
 * @returns the height of each camera
 */
export function fit(cameras: readonly Request[], bitrate: number): number[] {
  const all = cameras.map((camera) => ({ ...camera }));
  while (all.reduce((sum, { height }) => sum + cameraBitrate(height), 0) > bitrate) {
    const next = all.filter(({ height }) => height > SMALLEST).sort((a, b) => Number(b.large) - Number(a.large) || a.height - b.height).at(-1);
    if (!next) break;
    next.height /= 2;
  }
  return all.map(({ height }) => height);
}
