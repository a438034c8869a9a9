/**
 * Hysteresis for the weak-connection indicator, so that it does not flicker. A connection is weak after it has been
 * degraded for a while, and recovers after a longer while without degradation. Times are in ms.
 */
export const WEAK_AFTER = 3_000;
export const RECOVERED_AFTER = 5_000;

export interface Weakness {
  readonly weak: boolean;
  /** since when the reports contradict `weak`; undefined while they agree */
  readonly pendingSince: number | undefined;
}

export const STRONG: Weakness = { weak: false, pendingSince: undefined };

/** @param degraded whether the connection is degraded now */
export function updateWeakness({ weak, pendingSince = Infinity }: Weakness, degraded: boolean, now: number): Weakness {
  if (degraded === weak) return { weak, pendingSince: undefined };
  const since = Math.min(pendingSince, now);
  return now - since >= (degraded ? WEAK_AFTER : RECOVERED_AFTER) ? { weak: degraded, pendingSince: undefined } : { weak, pendingSince: since };
}

/** @returns when to update again if the reports do not change */
export function nextUpdateAt({ weak, pendingSince = Infinity }: Weakness): number {
  return pendingSince + (weak ? RECOVERED_AFTER : WEAK_AFTER);
}
