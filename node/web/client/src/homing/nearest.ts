/**
 * Chooses a node. The one that DNS returned is only a guess: it lists candidates, and the page measures them and
 * connects to one that is clearly closer. A few samples are noisy, so the gain must be large. Among nodes that are
 * about equally near, it takes the room's. If it connects to a neighbour of that instead, the neighbour forwards it.
 */
import { t } from '../settings/language';
import type { Candidate, Nearest } from '../settings/nodes';

/** A candidate is chosen if it is closer by both this time and this ratio. */
export const GAIN_MS = 10;
const GAIN_RATIO = 0.2;

/**
 * Returns the RTT in ms below which a candidate is chosen, or 0 or less if none can be.
 * @param own RTT to our own node, undefined if not measured
 */
export function rttThreshold({ draining }: Nearest, own: number | undefined): number {
  if (draining) return Infinity;
  return own === undefined ? 0 : clearlyBelow(own);
}

function clearlyBelow(rtt: number): number {
  return Math.min(rtt - GAIN_MS, rtt * (1 - GAIN_RATIO));
}

/** @param rtts median RTT by node @returns the candidate to use, or null for our own node */
export function choose(nearest: Nearest, rtts: ReadonlyMap<string, number>): Candidate | null {
  const threshold = rttThreshold(nearest, rtts.get(nearest.node));
  let best: Candidate | null = null;
  for (const candidate of nearest.candidates) {
    const rtt = rtts.get(candidate.node);
    if (rtt === undefined || rtt >= threshold) continue;
    if (best === null || rtt < rtts.get(best.node)!) best = candidate;
  }
  const { home } = nearest;
  if (!home || !rtts.has(home.node)) return best;
  const bestRtt = rtts.get((best ?? nearest).node) ?? Infinity;
  return bestRtt < clearlyBelow(rtts.get(home.node)!) ? best : home;
}

/** Returns the notice that another node than the page's own is used, '' within a region. @param to the result of `choose` */
export function explainChoice({ node, label: from }: Nearest, to: Candidate, rtts: ReadonlyMap<string, number>): string {
  if (to.label === from) return '';
  const [is, was] = [rtts.get(to.node)!, rtts.get(node)];
  const chosen = { here: to.label, near: milliseconds(is) };
  if (was === undefined || was <= is) return t('You are connected through {here}, {near} away.', chosen);
  return t('You are connected through {here}, {near} away; {from} is {far} away.', { ...chosen, from, far: milliseconds(was) });
}

/** Returns the RTTs as text, closest node first, or '' if nothing was measured. */
export function describeRtts(nearest: Nearest, rtts: ReadonlyMap<string, number>): string {
  const labels = new Map([[nearest.node, `${nearest.label} (${t('yours')})`], ...nearest.candidates.map(({ node, label }) => [node, label] as const)]);
  const all = [...rtts]
    .filter(([node]) => labels.has(node))
    .sort(([, a], [, b]) => a - b)
    .map(([node, rtt]) => `${labels.get(node)!} ${milliseconds(rtt)}`)
    .join(', ');
  return all === '' ? '' : t('Nodes near you: {all}.', { all });
}

export function milliseconds(value: number): string {
  return `${value < 10 ? value.toFixed(1) : Math.round(value)} ms`;
}
