/** Stands in for src/xmpp/stream and keeps what the page sends. */
import type { StreamConfig, StreamEvents } from '../src/xmpp/stream';

export const streams: Stream[] = [];

export class Stream {
  readonly sent: Element[] = [];
  readonly requests: { iq: Element; resolve(result: Element): void; reject(error: Error): void }[] = [];

  constructor(
    readonly config: StreamConfig,
    readonly events: StreamEvents,
  ) {
    streams.push(this);
  }

  send = (stanza: Element) => this.sent.push(stanza);
  request = (iq: Element) => new Promise<Element>((resolve, reject) => this.requests.push({ iq, resolve, reject }));
  connect() {}
  close() {}
}
