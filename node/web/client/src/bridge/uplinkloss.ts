/**
 * How much of what somebody sends is lost on the way to their node: clients tell each other, as lib-jitsi-meet's do, in percent. Telephones
 * wrap it in an endpoint message.
 */

/** A line that loses so much is weak. */
export const LOSS_THRESHOLD = 8;
/** ms after which it is told again. Stock clients tell as often. */
export const REPORT_INTERVAL = 10_000;
/** fewer packets say nothing */
const MIN_PACKETS = 20;

/** @returns what is lost, undefined when it is not told */
export function readLoss(stats: unknown): number | undefined {
  const { packetLoss } = (stats ?? {}) as { packetLoss?: unknown };
  const { upload } = (packetLoss ?? {}) as { upload?: unknown };
  return typeof upload === 'number' && upload >= 0 ? upload : undefined;
}

/** Packets since the session began. */
export interface SentPackets {
  readonly packets: number;
  readonly lost: number;
}

/** @param report the statistics of a peer connection */
export function readSent(report: Iterable<Record<string, unknown>>): SentPackets {
  let packets = 0;
  let lost = 0;
  for (const { type, packetsSent, packetsLost } of report) {
    if (type === 'outbound-rtp' && typeof packetsSent === 'number') packets += packetsSent;
    if (type === 'remote-inbound-rtp' && typeof packetsLost === 'number') lost += packetsLost;
  }
  return { packets, lost };
}

/** Tells the others of what we lose: while it is much, and once when it is over. */
export class LossReporter {
  /** whether our line loses much */
  lossy = false;
  #previous: SentPackets | undefined;
  #reportedAt = -Infinity;

  /** @param now in ms @returns the message to send now, if there is one */
  take(sent: SentPackets, now: number): object | undefined {
    const { packets, lost } = this.#previous ?? sent;
    this.#previous = sent;
    const fresh = sent.packets - packets;
    const loss = fresh < MIN_PACKETS ? 0 : Math.min(100, Math.max(0, Math.round((100 * (sent.lost - lost)) / fresh)));
    const was = this.lossy;
    this.lossy = loss >= LOSS_THRESHOLD;
    if (this.lossy === was && (!was || now - this.#reportedAt < REPORT_INTERVAL)) return undefined;
    this.#reportedAt = now;
    return {
      colibriClass: 'EndpointStats',
      connectionQuality: this.lossy ? Math.max(0, 50 - 2 * loss) : 100,
      packetLoss: { total: loss, upload: loss, download: null },
    };
  }
}
