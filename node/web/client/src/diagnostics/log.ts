/**
 * What the page remembers for its diagnostics. It stays in memory, and only `report.ts` lets any of it out, through an
 * allow-list. The page sends it nowhere.
 */

export type EventName =
  | 'uncaught'
  | 'unhandled-rejection'
  | 'rendering'
  | 'stanza-not-handled'
  | 'network'
  | 'phase'
  | 'stream-online'
  | 'stream-offline'
  | 'stream-resumed'
  | 'stream-lost'
  | 'join-refused'
  | 'request-failed'
  | 'message-failed'
  | 'channel'
  | 'session-id'
  | 'session-begun'
  | 'session-failed'
  | 'session-replaced'
  | 'connection'
  | 'media-flows'
  | 'relief'
  | 'ice-restart'
  | 'turn-servers'
  | 'turn-urls-rejected'
  | 'encryption-failed'
  | 'microphone'
  | 'camera';

export interface Entry {
  /** in ms since the page was loaded */
  readonly at: number;
  readonly event: EventName;
  readonly detail: unknown;
  /** how often it happened in a row */
  count: number;
}

export const MAX_EVENTS = 300;

export interface StatsReport {
  forEach(visit: (entry: Record<string, unknown>) => void): void;
}

export interface Log {
  readonly events: Entry[];
  /** the results of the latest connection test */
  test?: object;
  /** the ID of the latest session, which newer events must not push out */
  session?: string;
  sample?: (stats: StatsReport) => void;
}

export const log: Log = { events: [] };

export function record(event: EventName, detail?: unknown): void {
  const last = log.events.at(-1);
  // An error that repeats must not push out what led to it.
  const key = (value: unknown): unknown => (value instanceof Error ? (value.stack ?? value) : value);
  if (last?.event === event && key(last.detail) === key(detail)) last.count++;
  else if (log.events.push({ at: performance.now(), event, detail, count: 1 }) > MAX_EVENTS) log.events.shift();
}

/** Offers the result of `getStats`, of which a summary is kept now and then. */
export function recordStats(stats: StatsReport): void {
  log.sample?.(stats);
}

export function recordPageEvents(): void {
  addEventListener('error', ({ error }) => record('uncaught', error));
  addEventListener('unhandledrejection', ({ reason }) => record('unhandled-rejection', reason));
  for (const state of ['online', 'offline']) addEventListener(state, () => record('network', state));
}
