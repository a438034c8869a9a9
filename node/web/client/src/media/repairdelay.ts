/**
 * Lengthens the jitter buffer of a voice whose repaired packets come too late to be played.
 *
 * Browsers adapt to jitter within seconds, but not to repairs. libwebrtc's NetEq averages reordered packets over 30 s,
 * and grants 20 ms per percent of them. So repairs that take 120 ms stay too late until they are 5 % of that average.
 */

type Stats = Record<string, unknown>;

/** In ms. The first step covers an outage of 80 ms and a second attempt to repair it. */
const FIRST_STEP = 160;
const STEP = 60;
/** More would harm a conversation. */
const MAX_TARGET = 360;
/** A target is kept for this time in ms, and then falls by `DECAY` ms per ms. */
const HOLD = 30_000;
const DECAY = 0.005;
/** How long to leave the buffer alone after `MAX_TARGET` has not helped, in ms. */
const RETRY = 120_000;
/** Less concealment is not worth any delay. */
const MIN_CONCEALED = 0.01;
/** The time in ms that a browser needs to reach a new target. */
const SETTLING = 3_000;
/** No counter shows repairs in every browser, but these move only after a loss. A sender adds FEC only then. */
const SIGNS_OF_LOSS = ['nackCount', 'packetsLost', 'packetsDiscarded', 'fecPacketsReceived'];
const SAMPLES_PER_PACKET = 960;

/** Chooses the target of one receiver. */
class Target {
  lossAt = -Infinity;
  #peak = 0;
  #raisedAt = -Infinity;

  constructor(private previous: Stats) {}

  /** @returns the target in ms, or 0 for the browser's own */
  take(stats: Stats, now: number): number {
    const before = this.previous;
    this.previous = stats;
    const growth = (key: string): number => Number(stats[key]) - Number(before[key]) || 0;
    const wasLossy = now - this.lossAt < HOLD;
    const isLossy = SIGNS_OF_LOSS.some((key) => growth(key) !== 0);
    if (isLossy) this.lossAt = now;
    const gaps = lateGaps(growth);
    // One gap alone, as in a failover, is not worth any delay.
    const recurs = (wasLossy && gaps > 0) || (isLossy && gaps > 1);
    const target = this.#at(now);
    if (!recurs || now - this.#raisedAt < (this.#peak > 0 ? SETTLING : RETRY)) return target;
    const buffered = (1000 * growth('jitterBufferDelay')) / growth('jitterBufferEmittedCount') || 0;
    const raised = target > 0 ? Math.max(target, buffered) + STEP : buffered + FIRST_STEP;
    const isHopeless = target === MAX_TARGET && gaps > 2;
    this.#peak = isHopeless ? 0 : Math.min(raised, MAX_TARGET);
    this.#raisedAt = now;
    return this.#at(now);
  }

  #at(now: number): number {
    return Math.max(0, Math.round(this.#peak - DECAY * Math.max(0, now - this.#raisedAt - HOLD)));
  }
}

/** Counts the audible gaps whose packets did arrive. Mostly silent concealment is a pause. */
function lateGaps(growth: (key: string) => number): number {
  const silent = growth('silentConcealedSamples');
  const late = growth('concealedSamples') - silent - SAMPLES_PER_PACKET * Math.max(0, growth('packetsLost'));
  return late > Math.max(silent, MIN_CONCEALED * growth('totalSamplesReceived')) ? growth('concealmentEvents') : 0;
}

const targets = new WeakMap<RTCRtpReceiver, Target>();

/** Notes that the receiver's sender reports loss. Firefox's own counters hardly show what is then repaired. */
export function expectRepairs(receiver: RTCRtpReceiver, now: number): void {
  const target = targets.get(receiver);
  if (target) target.lossAt = now;
}

/** Call it every few seconds with the statistics of the receivers' connection. @param now in ms */
export function awaitRepairs(receivers: Iterable<RTCRtpReceiver>, statistics: Iterable<Stats>, now: number): void {
  const byTrack = new Map<unknown, RTCRtpReceiver>([...receivers].map((receiver) => [receiver.track.id, receiver]));
  for (const stats of statistics) {
    const receiver = byTrack.get(stats['trackIdentifier']);
    if (!receiver || stats['type'] !== 'inbound-rtp' || stats['kind'] !== 'audio') continue;
    const target = targets.get(receiver) ?? new Target(stats);
    targets.set(receiver, target);
    const delay = target.take(stats, now);
    if (delay !== (receiver.jitterBufferTarget ?? 0)) receiver.jitterBufferTarget = delay || null;
  }
}
