/**
 * Events, requests and responses between a site and its frame, in the format of Jitsi's Postis transport. Jitsi's
 * library is not used, because it posts to every origin and accepts messages from every window.
 *
 * Each end sends a random id, and sends what it has queued when the other end has echoed that id. The frame begins, and
 * echoes the site's id only after its own has come back. The site has then handled all that happened before, and knows
 * whether it wants this page.
 */
import { record, type Json } from '../xmpp/json';

export interface Peer {
  readonly role: 'site' | 'frame';
  readonly window: Pick<Window, 'postMessage'>;
  /** the number of the frame */
  readonly id: number;
  accepts(origin: string): boolean;
  event(event: Json): void;
  /** Returns the result or a promise of it, or throws. */
  request(request: Json): unknown;
}

export interface Channel {
  /** Begins the handshake with a site. */
  connect(): void;
  connected(): boolean;
  event(event: object): void;
  request(request: object): Promise<unknown>;
  close(): void;
}

const HANDSHAKE = '__ready__';
const MESSAGE = 'message';
/** Further messages are dropped while the other end is not connected. */
const MAX_QUEUED = 1_000;

/** @param own the window that receives the peer's messages */
export function openChannel(own: Pick<Window, 'addEventListener' | 'removeEventListener'>, peer: Peer): Channel {
  const scope = `jitsi_meet_external_api_${peer.id}`;
  const ownId = `${Date.now()}-${Math.random()}`;
  /** Postis echoes every id but its own. After a reload, echoing an id twice would keep the previous page's id in flight for ever. */
  const heard = new Set<unknown>();
  const queued: object[] = [];
  const pending = new Map<unknown, (response: Json) => void>();
  /** '' until we are connected */
  let target = '';
  let lastRequest = 0;

  const post = (method: string, params: unknown, origin: string): void => peer.window.postMessage(JSON.stringify({ postis: true, scope, method, params }), origin);
  const send = (message: object): void => {
    if (target !== '') post(MESSAGE, message, target);
    else if (queued.length < MAX_QUEUED) queued.push(message);
  };
  const handshake = (id: unknown, origin: string): void => {
    if (id === ownId) {
      // The origin of a file cannot be named as a target.
      target = origin.startsWith('http') ? origin : '*';
      if (peer.role === 'site') for (const other of heard) post(HANDSHAKE, other, target);
      for (const message of queued.splice(0)) send(message);
    } else if (!heard.has(id)) {
      heard.add(id);
      if (peer.role === 'frame' || target !== '') post(HANDSHAKE, id, '*');
      if (peer.role === 'frame' && target === '') post(HANDSHAKE, ownId, origin);
    }
  };
  const respond = async (id: unknown, request: Json): Promise<void> => {
    try {
      send({ type: 'response', id, result: await peer.request(request) });
    } catch (error) {
      send({ type: 'response', id, error: error instanceof Error ? error.message : String(error) });
    }
  };
  const receive = (message: Json): void => {
    const { type, id, data } = message;
    if (type === 'request') void respond(id, record(data));
    else if (type === 'response') pending.get(id)?.(message);
    else peer.event(record(data));
  };
  const listener = ({ source, origin, data }: MessageEvent): void => {
    if (source !== peer.window || !peer.accepts(origin)) return;
    const envelope = parse(data);
    if (!envelope['postis'] || envelope['scope'] !== scope) return;
    if (envelope['method'] === HANDSHAKE) handshake(envelope['params'], origin);
    if (envelope['method'] === MESSAGE) receive(record(envelope['params']));
  };

  own.addEventListener('message', listener);
  return {
    connect: () => post(HANDSHAKE, ownId, '*'),
    connected: () => target !== '',
    event: (data) => send({ type: 'event', data }),
    request: (data) =>
      new Promise((resolve, reject) => {
        const id = ++lastRequest;
        pending.set(id, ({ result, error }) => {
          pending.delete(id);
          if (result === undefined) reject(new Error(String(error ?? 'the response is empty')));
          else resolve(result);
        });
        send({ type: 'request', id, data });
      }),
    close: () => own.removeEventListener('message', listener),
  };
}

function parse(data: unknown): Json {
  try {
    return typeof data === 'string' ? record(JSON.parse(data)) : {};
  } catch {
    return {};
  }
}
