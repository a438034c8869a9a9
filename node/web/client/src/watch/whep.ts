/** A WHEP session: one offer, which may be sent to several endpoints until one answers it. */
import { record, recordStats } from '../diagnostics/log';
import { awaitRepairs } from '../media/repairdelay';
import { setIceServers } from '../jingle/iceservers';

const REQUEST_TIMEOUT = 5_000;
const CONNECT_TIMEOUT = 10_000;
/** A node sends audio without pause, so this much silence means that it or the path is gone. */
const SILENCE_TIMEOUT = 2_500;
/** After this much silence, plus up to half of it so that an audience does not move all at once, another node is asked in parallel. */
const DOUBT_TIMEOUT = 300;
const STATS_INTERVAL = 100;
/** Bytes in fewer polls than this may be those of the handshake, and the silence after them means nothing. */
const FLOWING_POLLS = 5;

export interface Refusal {
  /** 0 if there was no response */
  readonly status: number;
  /** whether a 401 is about the login and not about the key */
  readonly wantsLogin: boolean;
  /** in ms, 0 if the node does not say */
  readonly retryAfter: number;
}

/** `closed` by the node or by us, `lost` after it had connected, or `failed` to connect. */
export type Ending = 'closed' | 'lost' | 'failed';

/** A session at another node, which is prepared while this one is silent. */
export interface Successor {
  /** Begins, unless it has begun. */
  prepare(): void;
  /** Media has come back. */
  discard(): void;
  /** Another node has answered. */
  readonly ready: boolean;
}

export class WhepSession {
  readonly #connection = new RTCPeerConnection({ bundlePolicy: 'max-bundle' });
  readonly #audio = this.#connection.addTransceiver('audio', { direction: 'recvonly' }).receiver;
  readonly #video = this.#connection.addTransceiver('video', { direction: 'recvonly' }).receiver;
  /** A node of an older release rejects it, and it never opens. */
  readonly channel = this.#connection.createDataChannel('atoll', { negotiated: true, id: 0 });
  readonly #offer = this.#connection.createOffer().then(withAudioNack);
  #location = '';
  #answer = '';

  get tracks(): { audio: MediaStreamTrack; video: MediaStreamTrack } {
    return { audio: this.#audio.track, video: this.#video.track };
  }

  /** @returns null if the endpoint has answered */
  async offer(endpoint: string, bearer: string, { timeout = REQUEST_TIMEOUT, gather = false } = {}): Promise<Refusal | null> {
    try {
      const body = (await this.#offer).sdp!;
      const headers = { 'Content-Type': 'application/sdp', ...(bearer !== '' && { Authorization: `Bearer ${bearer}` }) };
      const post = (url: string): Promise<Response> => fetch(url, { method: 'POST', headers, body, signal: AbortSignal.timeout(timeout) });
      let response = await post(`${endpoint}?channel=1&gather=${gather ? 1 : 0}`);
      // Browsers drop the Authorization header at a redirect to another node.
      if (response.redirected && response.status === 401 && bearer !== '') response = await post(response.url);
      const header = (name: string): string => response.headers.get(name) ?? '';
      const text = await response.text();
      if (response.status !== 201) {
        return { status: response.status, wantsLogin: header('WWW-Authenticate').includes('scope="login"'), retryAfter: 1_000 * Number(header('Retry-After')) || 0 };
      }
      this.#answer = text;
      this.#location = new URL(header('Location'), response.url).href;
      setIceServers(this.#connection, readIceServers(header('Link')));
      return null;
    } catch {
      return { status: 0, wantsLogin: false, retryAfter: 0 };
    }
  }

  /** Connects after an answer, and resolves when the session has ended. The node learns our addresses from the ICE checks. */
  async run(onConnected: () => void, successor: Successor): Promise<Ending> {
    const connection = this.#connection;
    try {
      await connection.setLocalDescription(await this.#offer);
      await connection.setRemoteDescription({ type: 'answer', sdp: this.#answer });
    } catch (error) {
      console.warn('WHEP answer not applied', error);
      return 'failed';
    }
    let connected = false;
    let received = 0;
    let deadline = performance.now() + CONNECT_TIMEOUT;
    let flowed = 0;
    let doubt = Infinity;
    const patience = DOUBT_TIMEOUT * (1 + Math.random() / 2);
    connection.onconnectionstatechange = () => {
      record('connection', connection.connectionState);
      if (connected || connection.connectionState !== 'connected') return;
      connected = true;
      onConnected();
    };
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, STATS_INTERVAL));
      if (connection.connectionState === 'closed' || this.#audio.transport?.state === 'closed') return 'closed';
      const now = performance.now();
      const bytes = connected ? await this.#bytesReceived() : 0;
      if (bytes !== received) {
        if (++flowed >= FLOWING_POLLS) doubt = now + patience;
        [received, deadline] = [bytes, now + SILENCE_TIMEOUT];
        successor.discard();
      }
      if (now >= doubt) successor.prepare();
      if (successor.ready || now >= deadline || connection.connectionState === 'failed') return connected ? 'lost' : 'failed';
    }
  }

  close(): void {
    if (this.#location !== '') fetch(this.#location, { method: 'DELETE', keepalive: true }).catch(() => undefined);
    this.#location = '';
    this.#connection.close();
  }

  async #bytesReceived(): Promise<number> {
    let bytes = 0;
    const report = await this.#connection.getStats().catch(() => undefined);
    if (report) recordStats(report);
    if (report) awaitRepairs(this.#connection.getReceivers(), report.values(), performance.now());
    report?.forEach((stats: RTCIceCandidatePairStats) => (bytes += stats.type === 'candidate-pair' ? (stats.bytesReceived ?? 0) : 0));
    return bytes;
  }
}

/** Browsers do not offer to request lost audio, though Chromium does so once it is negotiated. */
export function withAudioNack({ type, sdp = '' }: RTCSessionDescriptionInit): RTCSessionDescriptionInit {
  return { type, sdp: sdp.replace(/^a=rtpmap:(\d+) opus\/.*\r\n/im, '$&a=rtcp-fb:$1 nack\r\n') };
}

/** Reads the Link headers of a response (RFC 9725 4.6), which a browser has joined with commas. */
export function readIceServers(links: string): RTCIceServer[] {
  return [...links.matchAll(/<((?:stun|turns?):[^>]*)>((?:\s*;\s*[\w-]+="[^"]*")*)/g)].map(([, urls, parameters]) => {
    const [username, credential] = ['username', 'credential'].map((name) => new RegExp(`;\\s*${name}="([^"]*)"`).exec(parameters!)?.[1]);
    return username && credential ? { urls: urls!, username, credential } : { urls: urls! };
  });
}
