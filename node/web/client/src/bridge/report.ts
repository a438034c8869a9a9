/** What the page tells its node about the call: numbers that only the browser knows. The node forwards them to nobody. */

type Stats = Record<string, unknown>;

/** Time in ms between two readings of the timers' lag. */
export const LAG_INTERVAL = 200;

/** How hard the device has worked since the last report. Times are in ms. */
export interface Load {
  /** how late timers typically ran */
  readonly lag: number;
  /** the share of received frames that were dropped although their stream had no gap */
  readonly dropped: number;
  /** the mean time to decode a frame */
  readonly decodeTime: number;
  /** the share of the time for which the busiest encoder worked, unless the browser says that it has enough CPU */
  readonly encoding: number;
  /** the share of the microphone's samples that were not captured; negative if late ones have caught up */
  readonly missedAudio: number;
}

/** Turns the browser's counters into reports of what has happened since the last one. */
export class Reporter {
  load: Load = { lag: 0, dropped: 0, decodeTime: 0, encoding: 0, missedAudio: 0 };
  #previous = new Map<unknown, Stats>();
  #reportedAt: number;
  #tickedAt: number;
  #lags: number[] = [];

  /** @param now in ms */
  constructor(now: number) {
    this.#reportedAt = this.#tickedAt = now;
  }

  /** Call it every `LAG_INTERVAL`. @param throttled the browser may delay timers on purpose */
  tick(now: number, throttled: boolean): void {
    this.#lags.push(throttled ? 0 : Math.max(0, now - this.#tickedAt - LAG_INTERVAL));
    this.#lags = this.#lags.slice(-100);
    this.#tickedAt = now;
  }

  /** @param statistics those of the peer connection */
  take(statistics: readonly Stats[], now: number): object {
    const growth = (type: string, read: (stats: Stats) => unknown, among = statistics): number[] =>
      among
        .filter((stats) => stats['type'] === type && this.#previous.has(stats['id']))
        .map((stats) => Math.max(0, Number(read(stats)) - Number(read(this.#previous.get(stats['id'])!)) || 0));
    const received = (key: string, among = statistics): number[] => growth('inbound-rtp', (stats) => stats[key], among);
    const sum = (key: string, among = statistics): number => received(key, among).reduce((all, one) => all + one, 0);
    // A stream with gaps drops the frames that depend on lost ones, however fast the device is.
    const whole = statistics.filter((stats) => sum('nackCount', [stats]) === 0);
    const longest = (seconds: number[]): number => Math.round(1000 * Math.max(0, ...seconds));
    const limited = (reason: string): number =>
      longest(growth('outbound-rtp', (stats) => (stats['qualityLimitationDurations'] as Stats | undefined)?.[reason]));
    // The lower median, because one long task or a suspended laptop is no slow device.
    const lags = this.#lags.splice(0).sort((a, b) => a - b);
    const values = {
      interval_ms: Math.max(1, Math.round(now - this.#reportedAt)),
      lag_ms: Math.round(lags[(lags.length - 1) >> 1] ?? 0),
      cpu_limited_ms: limited('cpu'),
      bandwidth_limited_ms: limited('bandwidth'),
      frozen_ms: longest(received('totalFreezesDuration')),
      frames: sum('framesReceived'),
      dropped_frames: sum('framesDropped', whole),
      freezes: sum('freezeCount'),
      samples: sum('totalSamplesReceived'),
      // The node does not forward silence, so concealing that is no fault.
      concealed_samples: sum('concealedSamples') - sum('silentConcealedSamples'),
    };
    // Neither figure suffices: a hardware encoder's time is mostly latency, and the reason outlasts its cause by
    // minutes. Firefox gives no reason.
    const suspects = statistics.filter((stats) => (stats['qualityLimitationReason'] ?? 'cpu') === 'cpu');
    const captured = longest(growth('media-source', (stats) => stats['totalSamplesDuration']));
    const elapsed = Math.max(1, ...growth('media-source', (stats) => stats['timestamp']));
    this.load = {
      lag: values.lag_ms,
      dropped: values.dropped_frames / Math.max(1, values.frames),
      decodeTime: (1000 * sum('totalDecodeTime')) / Math.max(1, sum('framesDecoded')),
      encoding: longest(growth('outbound-rtp', (stats) => stats['totalEncodeTime'], suspects)) / values.interval_ms,
      missedAudio: captured > 0 ? 1 - captured / elapsed : 0,
    };
    this.#previous = new Map(statistics.map((stats) => [stats['id'], stats]));
    this.#reportedAt = now;
    return {
      colibriClass: 'AtollReport',
      ...Object.fromEntries(Object.entries(values).filter(([, value]) => value > 0)),
    };
  }
}

/** Measures until `stop` is called. */
export function startReporter(): { take(statistics: readonly Stats[]): object; load(): Load; stop(): void } {
  const reporter = new Reporter(performance.now());
  // Browsers slow down the timers of hidden tabs, and of frames that are scrolled out of view.
  let inView = true;
  const observer = new IntersectionObserver((entries) => (inView = entries.at(-1)!.isIntersecting));
  observer.observe(document.documentElement);
  const timer = setInterval(() => reporter.tick(performance.now(), document.hidden || !inView), LAG_INTERVAL);
  return {
    take: (statistics) => reporter.take(statistics, performance.now()),
    load: () => reporter.load,
    stop() {
      clearInterval(timer);
      observer.disconnect();
    },
  };
}
