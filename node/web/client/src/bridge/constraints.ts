/**
 * What we ask the node for: each video source in the height in which it is seen, in one message for all of them.
 *
 * The first message after a rest goes out as soon as the new layout stands, the next ones at intervals: a window that is
 * dragged changes with every frame. What is out of sight keeps its size for a moment, so that nothing is missing
 * from a strip that is scrolled to and fro.
 */
export interface Wanted {
  /** video source to the height that is asked for it, 0 when nobody sees it */
  readonly heights: Readonly<Record<string, number>>;
  /** sources that are large, the most important first */
  readonly onStage: readonly string[];
}

/** A new layout is measured within these ms. */
const SETTLE_TIME = 50;
const INTERVAL = 300;
const HIDDEN_GRACE = 2_000;

const CAMERA_HEIGHT = 720;
/** A screen is read, not watched: its text needs its pixels. */
const SCREEN_HEIGHT = 2160;

/**
 * The height to ask for, for a tile of so many device pixels: one of the three sizes that senders make.
 * @param pixels 0 when nobody sees the tile
 */
export function wantedHeight(pixels: number, screen = false): number {
  if (pixels <= 0) return 0;
  if (pixels <= 200) return 180;
  if (screen) return SCREEN_HEIGHT;
  return pixels <= 400 ? 360 : CAMERA_HEIGHT;
}

/** Every source that is not named gets the default: who comes next is seen like the smallest, or not at all. */
export function receiverVideoConstraints({ heights, onStage }: Wanted): object {
  const all = Object.entries(heights);
  const fallback = all.length === 0 ? CAMERA_HEIGHT : Math.min(...all.map(([, height]) => height));
  const named = all.filter(([, height]) => height !== fallback).map(([source, maxHeight]) => [source, { maxHeight }]);
  return {
    colibriClass: 'ReceiverVideoConstraints',
    lastN: -1,
    onStageSources: onStage,
    defaultConstraints: { maxHeight: fallback },
    constraints: Object.fromEntries(named) as Record<string, { maxHeight: number }>,
  };
}

/** Decides when the node is told. Times are in ms. */
export class Constraints {
  /** when `take` is to be called next */
  due = Infinity;
  #wanted: Wanted = { heights: {}, onStage: [] };
  #lastSent = '';
  #lastSentAt = -Infinity;
  /** what was asked for each source */
  #requested: Wanted['heights'] = {};
  /** source to when it went out of sight */
  readonly #hiddenSince = new Map<string, number>();

  want(wanted: Wanted, now: number): void {
    this.#wanted = wanted;
    for (const source of this.#hiddenSince.keys()) if (wanted.heights[source] !== 0) this.#hiddenSince.delete(source);
    for (const [source, height] of Object.entries(wanted.heights)) {
      if (height === 0 && !this.#hiddenSince.has(source)) this.#hiddenSince.set(source, now);
    }
    this.due = Math.min(this.due, Math.max(now + SETTLE_TIME, this.#lastSentAt + INTERVAL));
  }

  /** The node knows nothing of what it was told. */
  forget(now: number): void {
    this.#lastSent = '';
    this.due = now;
  }

  /** @returns the message to send now; undefined when the node knows it all */
  take(now: number): object | undefined {
    this.due = Infinity;
    const requested = Object.entries(this.#wanted.heights).map(([source, height]) => [source, height || this.#retainedHeight(source, now)] as const);
    this.#requested = Object.fromEntries(requested);
    const message = receiverVideoConstraints({ heights: this.#requested, onStage: this.#wanted.onStage });
    const serialized = JSON.stringify(message);
    if (serialized === this.#lastSent) return undefined;
    this.#lastSent = serialized;
    this.#lastSentAt = now;
    return message;
  }

  /** The height of a source that is out of sight. */
  #retainedHeight(source: string, now: number): number {
    const until = this.#hiddenSince.get(source)! + HIDDEN_GRACE;
    const height = this.#requested[source] ?? 0;
    if (height === 0 || now >= until) return 0;
    this.due = Math.min(this.due, until);
    return height;
  }
}
