/**
 * Receiver video constraints: one message requests every video source at the height at which it is displayed.
 *
 * The first message after a pause is sent as soon as the new layout has settled. Further ones are rate-limited, because
 * a window that is being resized changes with every frame. When all videos are hidden at once they keep their heights
 * briefly, so that a glance at another tab does not interrupt them.
 */
export interface Wanted {
  /** requested height by video source, 0 if it is not visible */
  readonly heights: Readonly<Record<string, number>>;
  /** sources shown large, the most important first */
  readonly onStage: readonly string[];
  /** A source that is not listed must not be sent, because its key is still missing. */
  readonly listedOnly?: boolean;
}

/** Time in ms within which a new layout has been measured. */
export const SETTLE_TIME = 50;
const INTERVAL = 300;
const HIDDEN_GRACE = 2_000;

const CAMERA_HEIGHT = 720;
/** A shared screen needs its full resolution for text to be legible. */
const SCREEN_HEIGHT = 2160;

/**
 * Returns the height to request for a tile: one of the three simulcast heights.
 * @param pixels the tile's height in device pixels, 0 if it is not visible
 */
export function wantedHeight(pixels: number, screen = false): number {
  if (pixels <= 0) return 0;
  if (pixels <= 200) return 180;
  if (screen) return SCREEN_HEIGHT;
  return pixels <= 400 ? 360 : CAMERA_HEIGHT;
}

/** Sources that are not listed get the default, so a newcomer is received like the smallest tile, or not at all. */
export function receiverVideoConstraints({ heights, onStage, listedOnly }: Wanted): object {
  const all = Object.entries(heights);
  const fallback = listedOnly ? 0 : all.length === 0 ? CAMERA_HEIGHT : Math.min(...all.map(([, height]) => height));
  const named = all.filter(([, height]) => height !== fallback).map(([source, maxHeight]) => [source, { maxHeight }]);
  return {
    colibriClass: 'ReceiverVideoConstraints',
    lastN: -1,
    onStageSources: onStage,
    defaultConstraints: { maxHeight: fallback },
    constraints: Object.fromEntries(named) as Record<string, { maxHeight: number }>,
  };
}

/** Decides when to send constraints to the node. Times are in ms. */
export class Constraints {
  /** when to call `take` next */
  due = Infinity;
  #wanted: Wanted = { heights: {}, onStage: [] };
  #lastSent = '';
  #lastSentAt = -Infinity;
  /** the last requested height of each source */
  #requested: Wanted['heights'] = {};
  /** since when no source is visible */
  #hiddenSince: number | undefined;

  want(wanted: Wanted, now: number): void {
    this.#wanted = wanted;
    this.#hiddenSince = Object.values(wanted.heights).some((height) => height > 0) ? undefined : (this.#hiddenSince ?? now);
    this.due = Math.min(this.due, Math.max(now + SETTLE_TIME, this.#lastSentAt + INTERVAL));
  }

  /** Makes the next `take` resend the constraints, because the node has lost them. */
  forget(now: number): void {
    this.#lastSent = '';
    this.due = now;
  }

  /** @returns the message to send now, or undefined if the node is up to date */
  take(now: number): object | undefined {
    this.due = Infinity;
    const requested = Object.entries(this.#wanted.heights).map(([source, height]) => [source, height || this.#retainedHeight(source, now)] as const);
    this.#requested = Object.fromEntries(requested);
    const message = receiverVideoConstraints({ ...this.#wanted, heights: this.#requested });
    const serialized = JSON.stringify(message);
    if (serialized === this.#lastSent) return undefined;
    this.#lastSent = serialized;
    this.#lastSentAt = now;
    return message;
  }

  /** Returns the height to request for a hidden source. */
  #retainedHeight(source: string, now: number): number {
    const until = (this.#hiddenSince ?? -Infinity) + HIDDEN_GRACE;
    const height = this.#requested[source] ?? 0;
    if (height === 0 || now >= until) return 0;
    this.due = Math.min(this.due, until);
    return height;
  }
}
