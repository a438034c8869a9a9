/** Measures the RTT to nodes with small requests over established connections. */
import { GAIN_MS, rttThreshold } from './nearest';
import { type Nearest } from '../settings/nodes';

const SAMPLES = 3;
/** The longest that the user waits for the measurement. */
const MEASURE_TIMEOUT = 1_000;
/** A connection needs up to four round trips before the first usable sample, and one sample is enough for a median. */
const ROUND_TRIPS = 6;
const SLACK = 50;

/** Makes a small request to a node. Rejects if the node does not respond. */
export type Ping = (url: string, signal: AbortSignal) => Promise<void>;

/**
 * Stops early if our own node is so close that none can be clearly closer, or if a closer one would have responded by
 * now.
 * @param own the page's base URL
 * @returns the median RTT in ms of each node that responded in time
 */
export async function measure(nearest: Nearest, own: string, ping: Ping = health): Promise<ReadonlyMap<string, number>> {
  const trips = new Map<string, number>();
  const abort = new AbortController();
  const over = new Promise<void>((resolve) => abort.signal.addEventListener('abort', () => resolve()));
  const timers = [setTimeout(() => abort.abort(), MEASURE_TIMEOUT)];
  const probe = async (node: string, url: string): Promise<void> => {
    try {
      await ping(url, abort.signal); // opens the connection
      const samples: number[] = [];
      while (samples.length < SAMPLES) {
        const start = performance.now();
        await ping(url, abort.signal);
        if (abort.signal.aborted) return;
        samples.push(performance.now() - start);
        trips.set(node, median(samples));
      }
    } catch {
      // The node does not respond. The samples so far remain valid.
    }
  };
  const all = nearest.candidates.map(({ node, url }) => probe(node, url));
  const first = probe(nearest.node, own).then(() => {
    const rtt = trips.get(nearest.node);
    if (rtt === undefined) return;
    // The room's node need not be closer.
    const threshold = Math.max(rttThreshold(nearest, rtt), nearest.home ? rtt + GAIN_MS : 0);
    if (threshold <= 0) abort.abort();
    else if (threshold < Infinity) timers.push(setTimeout(() => abort.abort(), SLACK + ROUND_TRIPS * threshold));
  });
  await Promise.race([Promise.all([first, ...all]), over]);
  timers.forEach(clearTimeout);
  abort.abort();
  return new Map(trips);
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)]!;
}

async function health(url: string, signal: AbortSignal): Promise<void> {
  const answer = await fetch(`${url}/about/health`, { signal, cache: 'no-store', mode: 'cors', credentials: 'same-origin', redirect: 'error' });
  if (!answer.ok) throw new Error(`status ${answer.status}`);
  await answer.text();
}

/** Reports the RTTs to the nodes, so that they can direct the next client from this network better. Failures are ignored. */
export function report(nearest: Nearest, own: string, trips: ReadonlyMap<string, number>): void {
  if (trips.size === 0) return;
  const body = JSON.stringify({ trips: [...trips].map(([node, trip]) => ({ node, rtt_ms: Math.round(trip * 100) / 100 })) });
  const measured = nearest.candidates.filter(({ node }) => trips.has(node)).map(({ url }) => url);
  for (const url of [own, ...measured]) {
    // Plain text needs no CORS preflight.
    fetch(`${url}/api/v1/nearest`, { method: 'POST', body, mode: url === own ? 'same-origin' : 'no-cors', credentials: 'omit', keepalive: true }).catch(
      () => undefined,
    );
  }
}
