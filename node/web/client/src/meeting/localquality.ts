/**
 * The quality of our own connection and device: downlink congestion as the node reports it, and uplink loss and load
 * from the browser's statistics.
 */
import { record, recordStats } from '../diagnostics/log';
import type { Load, startReporter } from '../bridge/report';
import { LossReporter, readSent } from '../bridge/uplinkloss';
import { chunk } from '../loading/chunks';
import type { ConnectionQuality } from './quality';
import type { Relief } from './relief';
import type { State } from '../state/state';

const STATS_INTERVAL = 2_000;

const reportCode = chunk(() => import('../bridge/report'));
const reliefCode = chunk(() => import('./relief'));

export class LocalQuality {
  #congested = false;
  #lossy = false;
  /** outlives a session, as the device's speed does */
  #relief: Relief | undefined;

  constructor(
    private readonly state: State,
    private readonly quality: ConnectionQuality,
    private readonly adaptive: boolean,
  ) {}

  /**
   * @param reduced sources that the node sends smaller than requested
   * @param suspended sources that it does not send
   * @param overloaded the cause is the node's load, and not our connection
   */
  setLimitedSources(reduced: readonly string[], suspended: readonly string[], overloaded = false): void {
    const before = this.state.suspended.value;
    if (suspended.length !== before.size || suspended.some((source) => !before.has(source))) this.state.suspended.value = new Set(suspended);
    this.state.nodeOverloaded.value = overloaded;
    this.#congested = !overloaded && reduced.length + suspended.length > 0;
    this.#update();
  }

  /** Measures our uplink loss and reports it to the others, and tells the node what the browser saw. @returns a function that stops measuring */
  measure(statistics: () => Promise<Record<string, unknown>[]>, send: (message: object) => void): () => void {
    const losses = new LossReporter();
    let reporter: ReturnType<typeof startReporter> | undefined;
    let over = false;
    const timer = setInterval(() => {
      statistics().then((report) => {
        if (over) return;
        recordStats(report);
        const message = losses.take(readSent(report), performance.now());
        if (message) send(message);
        this.#lossy = losses.lossy;
        this.#update();
        reporter ??= reportCode.loaded.peek()?.startReporter();
        if (!reporter) return;
        send(reporter.take(report));
        this.#relieve(reporter.load());
      }).catch((error: unknown) => console.warn('uplink loss not measured', error));
    }, STATS_INTERVAL);
    return () => {
      over = true;
      clearInterval(timer);
      reporter?.stop();
      this.state.relief.value = 0;
      this.#lossy = false;
      this.setLimitedSources([], []);
    };
  }

  #relieve(load: Load): void {
    const code = reliefCode.loaded.peek();
    if (!code || !this.adaptive) return;
    this.#relief ??= new code.Relief();
    const level = this.#relief.take(load, performance.now());
    if (level !== this.state.relief.peek()) record('relief', level);
    this.state.relief.value = level;
  }

  #update(): void {
    this.quality.degraded(this.state.endpoint.value, this.#congested || this.#lossy);
  }
}
