/**
 * Uplink packet loss, in percent. Clients report it to each other, as lib-jitsi-meet does. Mobile clients wrap the
 * report in an endpoint message.
 */

/** A connection with at least this loss, in percent, is weak. */
export const LOSS_THRESHOLD = 8;
/** Time in ms between reports. Stock clients use the same interval. */
export const REPORT_INTERVAL = 10_000;
/** Fewer packets give no meaningful loss rate. A silent microphone takes 10 s for them. */
const MIN_PACKETS = 50;

/** @returns the reported uplink loss, or undefined if there is none */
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

/** Reports our uplink loss to the others: periodically while it is high, and once when it has recovered. */
export class LossReporter {
  /** whether our uplink loss is high */
  lossy = false;
  #previous: SentPackets | undefined;
  #packets = Infinity;
  #reportedAt = -Infinity;

  /** @param now in ms @returns the message to send now, if there is one */
  take(sent: SentPackets, now: number): object | undefined {
    const { packets, lost } = this.#previous ?? sent;
    const fresh = sent.packets - packets;
    const sending = sent.packets > this.#packets;
    this.#packets = sent.packets;
    if (sending && fresh < MIN_PACKETS) return undefined;
    this.#previous = sent;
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
