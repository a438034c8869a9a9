/** What the console reads of the admin API. deploy/docs/reference/openapi.yaml describes it. */

export interface NodeAnswer {
  name: string;
  status: string;
  withheld?: number | boolean;
}

export interface Link {
  to: string;
  up: boolean;
  rtt_ms: number;
  loss: number;
  outages: number;
  sent_bytes: number;
  carrier?: { loss_before_repair: number; shed_layers: number; shed_sources: number };
}

export interface Node {
  member: {
    name: string;
    region: string;
    state: string;
    address: string;
    self: boolean;
    version: string;
    drain: boolean;
    settings?: { access?: string[]; overrides?: string[]; problem?: string; waiting?: string };
  };
  load: number;
  started?: string;
  status: string;
  report?: { rooms: number; participants: number; without_media: number; settings_version?: string; links: Link[] };
}

export interface Nodes {
  self: string;
  time: string;
  nodes: Node[];
}

export interface Room {
  name: string;
  title?: string;
  encrypted?: boolean;
  participants: { id: string; node: string; moderator: boolean }[];
}

export interface Rooms {
  rooms: Room[];
  next?: string;
  nodes: NodeAnswer[];
}

export interface Attendee {
  id: string;
  name: string;
  node: string;
  moderator: boolean;
  state?: string;
}

export interface Stream {
  name: string;
  kind: string;
  video_type?: string;
  node: string;
  routes: { path: string[]; height: number; layers: number[] }[];
}

export interface Meeting {
  name: string;
  title?: string;
  sequencer: string;
  encrypted?: boolean;
  participants: Attendee[];
  streams: Stream[];
  nodes: NodeAnswer[];
}

export interface Difference {
  key: string;
  scope: string;
  variants: { value: string; own?: boolean; nodes: string[] }[];
}

export interface Differences {
  settings: Difference[];
  nodes: NodeAnswer[];
}

export interface Findings {
  checks: { area: string; status: 'ok' | 'warn' | 'fail'; text: string; do?: string }[];
}

export interface Measure {
  mean: number;
  worst?: { value: number; at: string };
}

export interface Series {
  start: string;
  step_seconds: number;
  rtt_ms: number[];
  uplink_loss: number[];
  downlink_loss: number[];
  link_loss: number[];
  uplink_kbps: number[];
  downlink_kbps: number[];
  estimate_kbps: number[];
  paused: number[];
}

export type Causes = Partial<Record<'downlink' | 'link' | 'overload', number>>;

export interface Call {
  id: string;
  room: string;
  participant: string;
  user?: string;
  kind?: string;
  partial?: boolean;
  start: string;
  end: string;
  reason: string;
  nodes: { node: string; from: string; cause: string }[] | null;
  handovers?: number;
  transport?: { protocol?: string; turn_seconds?: number; failures?: number };
  media_seconds: number;
  silent_seconds?: number;
  rtt_ms?: Measure;
  uplink?: { loss: Measure; kbps: Measure };
  downlink?: { loss: Measure; kbps: Measure };
  lowest_estimate_kbps?: { value: number };
  paused_seconds?: Causes;
  reduced_seconds?: Causes;
  link?: { from?: string; to?: string; loss: Measure };
  senders?: { loss: Measure };
  overload?: { node?: string; seconds: number };
  client?: {
    seconds?: number;
    cpu_limited_seconds?: number;
    bandwidth_limited_seconds?: number;
    stalled_seconds?: number;
    dropping_seconds?: number;
    frozen_seconds?: number;
    concealed_seconds?: number;
  };
  series?: Series;
  verdict?: { cause: string; text: string };
}

export interface Calls {
  calls: Call[];
  titles?: Record<string, string>;
  next?: string;
  nodes: NodeAnswer[];
}

/** The node has answered, with an error. */
export class Refusal extends Error {}

/** The node gives its peers 5 s. */
const TIMEOUT_MS = 10_000;

/** Reads a route below /api/v1. */
export async function get<T>(path: string, signal: AbortSignal, timeout = TIMEOUT_MS): Promise<T> {
  const response = await fetch(`../api/v1/${path}`, {
    signal: AbortSignal.any([signal, AbortSignal.timeout(timeout)]),
  });
  if (!response.ok) throw new Refusal((await response.text()).trim() || `status ${response.status}`);
  return (await response.json()) as T;
}
