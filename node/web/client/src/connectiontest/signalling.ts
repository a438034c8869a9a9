/** Tests signalling on a stream of its own, which joins no room. */
import { roomTitle } from '../settings/address';
import type { Config } from '../settings/config';
import { NS } from '../xmpp/names';
import { readServices, servicesIq } from '../xmpp/services';
import { Stream } from '../xmpp/stream';
import { x } from '../xmpp/xml';

export interface Signalling {
  readonly outcome: 'ok' | 'failed' | 'overloaded';
  /** undefined if the node did not let us ask */
  readonly servers?: RTCIceServer[];
  readonly roundTripMs?: number;
}

const TIMEOUT = 5_000;
const PINGS = 3;

export async function testSignalling(config: Config, room: string, token: string): Promise<Signalling> {
  const { domain } = config.hosts;
  let settle: (lost: string) => void;
  const opened = new Promise<string>((resolve) => (settle = resolve));
  const ignore = (): void => undefined;
  const stream = new Stream(
    { url: config.websocket, domain, room: roomTitle(room), token: () => token, gather: '0' },
    { online: () => settle(''), lost: (reason) => settle(reason), offline: ignore, resumed: ignore, stanza: ignore },
  );
  try {
    stream.connect();
    const lost = await opened;
    // A node that wants a login has been reached.
    if (lost === 'not-authorized' || lost === 'not-allowed') return { outcome: 'ok' };
    if (lost !== '') return { outcome: lost === 'overloaded' ? lost : 'failed' };
    let roundTripMs = Infinity;
    for (let count = 0; count < PINGS; count++) {
      const sent = performance.now();
      await stream.request(
        x('iq', { xmlns: 'jabber:client', to: domain, type: 'get' }, x('ping', { xmlns: NS.ping })),
        TIMEOUT,
      );
      roundTripMs = Math.min(roundTripMs, Math.round(performance.now() - sent));
    }
    return { outcome: 'ok', roundTripMs, servers: readServices(await stream.request(servicesIq(domain), TIMEOUT)) };
  } catch {
    return { outcome: 'failed' };
  } finally {
    stream.close();
  }
}
