/**
 * Chooses a node. The one that DNS returned is only a guess: it lists candidates, and the page measures them and
 * connects to one that is clearly closer. A few samples are noisy, so the gain must be large.
 */
import { t } from '../settings/language';

export interface Candidate {
  readonly node: string;
  /** its region, or its name when it has none */
  readonly label: string;
  /** origin */
  readonly url: string;
}

/** "nearest" in config.js. */
export interface Nearest {
  /** the node that served the page */
  readonly node: string;
  readonly label: string;
  /** the node wants new clients to go elsewhere, because it is draining or full */
  readonly draining: boolean;
  /** the other usable nodes, best guess first */
  readonly candidates: readonly Candidate[];
}

/** A candidate is chosen if it is closer by both this time and this ratio. */
const GAIN_MS = 10;
const GAIN_RATIO = 0.2;

const MAX_CANDIDATES = 3;
const MAX_FURTHER = 13;

/** @returns null when there is nothing to choose from */
export function readNearest(value: unknown): Nearest | null {
  const { node, region, draining, full, candidates } = object(value);
  if (typeof node !== 'string' || !Array.isArray(candidates)) return null;
  const others: Candidate[] = [];
  for (const one of candidates.slice(0, MAX_CANDIDATES).map(object)) {
    const url = origin(one['url']);
    if (typeof one['node'] !== 'string' || one['node'] === node || url === '' || one['full'] === true) continue;
    others.push({ node: one['node'], label: label(one['region'], one['node']), url });
  }
  if (others.length === 0) return null;
  return { node, label: label(region, node), draining: draining === true || full === true, candidates: others };
}

/** Returns the origins of the other nodes, by name or else by address. A session that is lost here can resume there. */
export function failoverOrigins(value: unknown): readonly string[] {
  const { node, candidates } = object(value);
  return origins(candidates, MAX_CANDIDATES).filter(([name]) => name !== node).map(([, url]) => url);
}

/** Returns the origins of all listed nodes by their names. Any of them may become the standby. */
export function nodeOrigins(value: unknown): ReadonlyMap<string, string> {
  const { candidates, further } = object(value);
  return new Map([...origins(candidates, MAX_CANDIDATES), ...origins(further, MAX_FURTHER)]);
}

function origins(list: unknown, limit: number): (readonly [name: string, origin: string])[] {
  const nodes = (Array.isArray(list) ? list : []).slice(0, limit).map(object);
  return nodes.map((one) => [String(one['node']), origin(one['url']) || origin(one['address'])] as const).filter(([, url]) => url !== '');
}

/**
 * Returns the RTT in ms below which a candidate is chosen, or 0 or less if none can be.
 * @param own RTT to our own node, undefined if not measured
 */
export function rttThreshold({ draining }: Nearest, own: number | undefined): number {
  if (draining) return Infinity;
  return own === undefined ? 0 : Math.min(own - GAIN_MS, own * (1 - GAIN_RATIO));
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
  return best;
}

/** Returns the notice that another node than the page's own is used. @param to the result of `choose` */
export function explainChoice({ node, label: from }: Nearest, to: Candidate, rtts: ReadonlyMap<string, number>): string {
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

function label(region: unknown, node: string): string {
  return typeof region === 'string' && region !== '' ? region.slice(0, 48) : node;
}

/** Returns the origin of a URL, or '' if it cannot be a node's. */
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
