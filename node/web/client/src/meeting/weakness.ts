/**
 * Whether a line counts as weak: after a while of signs, until a longer while without. What is said of it neither comes for a moment nor
 * goes for one. Times are in ms.
 */
export const WEAK_AFTER = 3_000;
export const RECOVERED_AFTER = 5_000;

export interface Weakness {
  readonly weak: boolean;
  /** since when the signs say something else; undefined while they agree */
  readonly pendingSince: number | undefined;
}

export const STRONG: Weakness = { weak: false, pendingSince: undefined };

/** @param degraded whether there are signs of a weak line now */
export function updateWeakness({ weak, pendingSince = Infinity }: Weakness, degraded: boolean, now: number): Weakness {
  if (degraded === weak) return { weak, pendingSince: undefined };
  const since = Math.min(pendingSince, now);
  return now - since >= (degraded ? WEAK_AFTER : RECOVERED_AFTER) ? { weak: degraded, pendingSince: undefined } : { weak, pendingSince: since };
}

/** @returns when to weigh again if the signs stay as they are */
export function nextUpdateAt({ weak, pendingSince = Infinity }: Weakness): number {
  return pendingSince + (weak ? RECOVERED_AFTER : WEAK_AFTER);
}
