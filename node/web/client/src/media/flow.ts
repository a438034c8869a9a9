/**
 * Detects whether the node is still sending. Media that was flowing and stops is noticed quickly. If almost nothing
 * arrives because everybody is muted, the node's ICE connectivity checks remain, one per second.
 */
export type Flow = 'flows' | 'stopped' | undefined;

/** Cumulative receive counters. */
export interface Received {
  bytes: number;
  /** ICE checks and responses to our own, 0 if the browser does not count them */
  checks: number;
  /** the node's end of the selected candidate pair, if it is known */
  path?: string;
}

/** In milliseconds. */
const POLL_INTERVAL = 500;
/** Media is flowing after this many consecutive polls with media. */
const FLOWING_POLLS = 4;
/** Media has stopped after this many consecutive polls without it. */
const STOPPED_POLLS = 2;
/** The node is silent after this many consecutive polls without any packet. Checks are at most 1.2 s apart. */
const SILENT_POLLS = 3;

export class FlowWatch {
  #received: Received = { bytes: 0, checks: 0 };
  #steady = 0;
  #still = 0;
  #silent = 0;
  #stopped = false;

  /** @returns the new state, or undefined if it is unchanged */
  poll(received: Received): Flow {
    const media = received.bytes !== this.#received.bytes;
    const heard = media || received.checks !== this.#received.checks;
    this.#received = received;
    if (media) this.#still = 0;
    else if (this.#still > 0 || this.#steady >= FLOWING_POLLS) this.#still++;
    this.#steady = media ? this.#steady + 1 : 0;
    this.#silent = heard ? 0 : this.#silent + 1;
    const stopped = !heard && (this.#stopped || this.#still >= STOPPED_POLLS || (received.checks > 0 && this.#silent >= SILENT_POLLS));
    if (stopped === this.#stopped) return undefined;
    this.#stopped = stopped;
    return stopped ? 'stopped' : 'flows';
  }
}

/**
 * @param received returns the cumulative counters
 * @param rerouted the node's end of the path has changed
 * @returns a function that stops watching
 */
export function watchFlow(received: () => Promise<Received>, changed: (flows: boolean) => void, rerouted: () => void): () => void {
  const watch = new FlowWatch();
  let path = '';
  const poll = async (): Promise<void> => {
    const now = await received();
    if (timer === undefined) return;
    const flow = watch.poll(now);
    if (flow !== undefined) changed(flow === 'flows');
    if (path !== '' && now.path && now.path !== path) rerouted();
    path = now.path || path;
  };
  let timer: ReturnType<typeof setInterval> | undefined = setInterval(() => void poll().catch(() => undefined), POLL_INTERVAL);
  return () => {
    clearInterval(timer);
    timer = undefined;
  };
}
