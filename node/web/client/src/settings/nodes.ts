/** The other nodes that config.js lists. */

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
  /** the one of them that has the room, if that is near the node that served the page */
  readonly home?: Candidate | undefined;
}

const MAX_CANDIDATES = 3;
const MAX_FURTHER = 13;
const MAX_REMOTE = 2;

/** @returns null when there is nothing to choose from */
export function readNearest(value: unknown): Nearest | null {
  const { node, region, draining, full, candidates, home } = object(value);
  if (typeof node !== 'string' || !Array.isArray(candidates)) return null;
  const others: Candidate[] = [];
  for (const one of candidates.slice(0, MAX_CANDIDATES).map(object)) {
    const url = origin(one['url']);
    if (typeof one['node'] !== 'string' || one['node'] === node || url === '' || one['full'] === true) continue;
    others.push({ node: one['node'], label: label(one['region'], one['node']), url });
  }
  if (others.length === 0) return null;
  return {
    node,
    label: label(region, node),
    draining: draining === true || full === true,
    candidates: others,
    home: others.find((other) => other.node === home),
  };
}

/** Returns the origins of the other nodes, by name or else by address. A session that is lost here can resume there. */
export function failoverOrigins(value: unknown): readonly string[] {
  const { node, candidates, remote } = object(value);
  const nearestFirst = [...origins(candidates, MAX_CANDIDATES), ...origins(remote, MAX_REMOTE)];
  return nearestFirst.filter(([name]) => name !== node).map(([, url]) => url);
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
