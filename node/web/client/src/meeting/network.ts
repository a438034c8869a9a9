/** The contents of the network dialog: the nodes behind a meeting. */
import { t } from '../settings/language';
import type { Link, Topology } from '../bridge/topology';
import { milliseconds } from '../homing/nearest';

export interface NodeSummary {
  readonly name: string;
  readonly label: string;
  readonly own: boolean;
  readonly alive: boolean;
  /** number of the meeting's participants at the node */
  readonly people: number;
}

export interface LinkSummary {
  readonly key: string;
  readonly from: string;
  readonly to: string;
  /** '' while it is down */
  readonly roundTrip: string;
  readonly loss: string;
}

export interface PersonSummary {
  readonly endpoint: string;
  /** label of their node */
  readonly node: string;
  /** route of their camera's video */
  readonly video: string;
  /** route of their screen, '' if they share none */
  readonly screen: string;
}

export interface Overview {
  readonly nodes: readonly NodeSummary[];
  readonly links: readonly LinkSummary[];
  readonly people: readonly PersonSummary[];
}

/** @param people endpoint ids in the order in which they are shown; the first is our own */
export function overview(topology: Topology, people: readonly string[]): Overview {
  const label = labels(topology);
  const own = people[0];
  return {
    nodes: topology.nodes.map(({ name, alive }) => ({
      name,
      label: label(name),
      own: name === topology.self,
      alive,
      people: people.filter((endpoint) => topology.homes.get(endpoint) === name).length,
    })),
    links: pairs(topology).map(({ from, to, up, roundTrip, loss }) => ({
      key: `${from} ${to}`,
      from: label(from),
      to: label(to),
      roundTrip: up ? milliseconds(roundTrip) : '',
      loss: up ? `${(100 * loss).toFixed(1)} %` : '',
    })),
    people: people.map((endpoint) => {
      const node = topology.homes.get(endpoint) ?? '';
      const way = (source: string): string => (endpoint === own ? t('from you') : describeRoute(topology.paths.get(source) ?? [], label));
      return {
        endpoint,
        node: node === '' ? '' : label(node),
        video: way(`${endpoint}-v0`),
        screen: topology.paths.has(`${endpoint}-v1`) ? way(`${endpoint}-v1`) : '',
      };
    }),
  };
}

function describeRoute(path: readonly string[], label: (node: string) => string): string {
  if (path.length === 0) return t('not requested');
  if (path.length === 1) return t('your node');
  return path.map(label).join(' → ');
}

/** Nodes are labelled by region, and also by name if two share a region. */
function labels({ nodes }: Topology): (node: string) => string {
  return (name) => {
    const region = nodes.find((node) => node.name === name)?.region ?? '';
    if (region === '') return name;
    return nodes.some((node) => node.name !== name && node.region === region) ? `${region} (${name})` : region;
  };
}

/** Both ends report a link. For our own links our node's report is used, for the others the first one. */
function pairs({ self, links }: Topology): Link[] {
  const found = new Map<string, Link>();
  for (const link of links) {
    const key = [link.from, link.to].sort().join(' ');
    if (!found.has(key) || link.from === self) found.set(key, link);
  }
  return [...found.values()].sort((a, b) => Number(b.from === self) - Number(a.from === self));
}
