/**
 * Whether the node still sends. Media that flowed and does not come any more is missed at once. Where next to nothing comes, because everybody is
 * muted, the node's connectivity checks are left, one a second.
 */
export type Flow = 'flows' | 'stopped' | undefined;

/** What has come in all. */
export interface Received {
  bytes: number;
  /** of ICE and answers to the own ones, 0 where the browser does not count them */
  checks: number;
}

/** How often it is looked at, in milliseconds. */
const POLL_INTERVAL = 500;
/** Looks one after the other that found media: then it flows. */
const FLOWING_POLLS = 4;
/** Looks one after the other that found none: then it has stopped. */
const STOPPED_POLLS = 2;
/** Looks one after the other that found nothing at all. Checks are 1.2 s apart at most. */
const SILENT_POLLS = 3;

export class FlowWatch {
  #received: Received = { bytes: 0, checks: 0 };
  #steady = 0;
  #still = 0;
  #silent = 0;
  #stopped = false;

  /** @returns what has changed, undefined for nothing */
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
 * @param received what has come in all
 * @returns what ends it
 */
export function watchFlow(received: () => Promise<Received>, changed: (flows: boolean) => void): () => void {
  const watch = new FlowWatch();
  const poll = async (): Promise<void> => {
    const flow = watch.poll(await received());
    if (flow !== undefined && timer !== undefined) changed(flow === 'flows');
  };
  let timer: ReturnType<typeof setInterval> | undefined = setInterval(() => void poll().catch(() => undefined), POLL_INTERVAL);
  return () => {
    clearInterval(timer);
    timer = undefined;
  };
}
