/**
 * Which node to use. The node that the browser was led to by DNS is a guess: it names candidates, the page measures them and goes to
 * the one that is clearly nearer. Going costs a page load, so it must be worth it.
 */
import { t } from '../settings/language';

export interface Candidate {
  readonly node: string;
  /** its region, or its name when it has none */
  readonly label: string;
  /** origin */
  readonly url: string;
}

/** What the node says in config.js, as "nearest". */
export interface Nearest {
  /** that served the page */
  readonly node: string;
  readonly label: string;
  /** it wants to be left */
  readonly draining: boolean;
  /** others that could be used, the best guess first */
  readonly candidates: readonly Candidate[];
}

/** A candidate is worth going to when it is nearer by this much, and by this share. */
const GAIN_MS = 10;
const GAIN_RATIO = 0.2;

const MAX_CANDIDATES = 3;

/** @returns null when there is nothing to choose from */
export function readNearest(value: unknown): Nearest | null {
  const { node, region, draining, candidates } = object(value);
  if (typeof node !== 'string' || !Array.isArray(candidates)) return null;
  const others: Candidate[] = [];
  for (const one of candidates.slice(0, MAX_CANDIDATES).map(object)) {
    const url = origin(one['url']);
    if (typeof one['node'] !== 'string' || one['node'] === node || url === '') continue;
    others.push({ node: one['node'], label: label(one['region'], one['node']), url });
  }
  if (others.length === 0) return null;
  return { node, label: label(region, node), draining: draining === true, candidates: others };
}

/** The origins of the other nodes, by name or else by address: a session that is lost here goes on there. */
export function failoverOrigins(value: unknown): readonly string[] {
  const { node, candidates } = object(value);
  if (!Array.isArray(candidates)) return [];
  return candidates
    .slice(0, MAX_CANDIDATES)
    .map(object)
    .filter((one) => one['node'] !== node)
    .map((one) => origin(one['url']) || origin(one['address']))
    .filter((url) => url !== '');
}

/**
 * How near a candidate must be to be worth going to, in milliseconds; 0 or less when none can be.
 * @param own round trip to the own node; undefined when it was not measured
 */
export function rttThreshold({ draining }: Nearest, own: number | undefined): number {
  if (draining) return Infinity;
  return own === undefined ? 0 : Math.min(own - GAIN_MS, own * (1 - GAIN_RATIO));
}

/** @param rtts median round trips by node @returns the candidate to go to, null to stay */
export function choose(nearest: Nearest, rtts: ReadonlyMap<string, number>): Candidate | null {
  const threshold = rttThreshold(nearest, rtts.get(nearest.node));
  let best: Candidate | null = null;
  for (const candidate of nearest.candidates) {
    const rtt = rtts.get(candidate.node);
    if (rtt === undefined || rtt >= threshold) continue;
    if (best === null || rtt < rtts.get(best.node)!) best = candidate;
  }
  return best;
}

/** In words, the nearest first. '' when nothing was measured. */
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

function label(region: unknown, node: string): string {
  return typeof region === 'string' && region !== '' ? region.slice(0, 48) : node;
}

/** The origin that a URL is, '' when it is none that a page can be at. */
function origin(url: unknown): string {
  if (typeof url !== 'string') return '';
  try {
    const parsed = new URL(url);
    return (parsed.protocol === 'https:' || parsed.protocol === 'http:') && parsed.username === '' ? parsed.origin : '';
  } catch {
    return '';
  }
}

function object(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}
