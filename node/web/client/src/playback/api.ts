/** The node's routes for one recording, which a link's token opens. */
import { amount, label, record, string } from '../xmpp/json';

export interface Info {
  /** as in URLs: the name, after a tenant if there is one */
  readonly room: string;
  readonly started: Date;
  readonly seconds: number;
  readonly bytes: number;
  readonly expires: Date;
  /** whether the node can export an MP4 */
  readonly mp4: boolean;
}

export type Obstacle = 'recording' | 'storing' | 'unreachable' | 'invalid' | 'expired' | 'deleted' | 'login';
export type File = 'info.json' | 'video.webm' | 'video.mp4' | 'speakers.vtt';

const REFUSALS = new Map<number, Obstacle>([[401, 'login'], [403, 'invalid'], [404, 'deleted'], [410, 'expired']]);
/** The obstacles that pass, and the time in ms after which the node is asked again. */
const RETRY_DELAYS: Readonly<Partial<Record<Obstacle, number>>> = { recording: 3_000, storing: 1_000, unreachable: 5_000 };
const TIMEOUT = 30_000;
/** in seconds */
const EXPORT_POLL_MIN = 1;
const EXPORT_POLL_MAX = 30;

export class RecordingFiles {
  /** '' if the link has none */
  readonly token: string;

  /** @param folder see baseOf @param hash of the link */
  constructor(
    readonly folder: URL,
    hash: string,
  ) {
    // The token becomes a segment of a path.
    this.token = /^#([\w~-][\w.~%-]*)$/.exec(hash)?.[1] ?? '';
  }

  url(file: File): string {
    return new URL(`api/v1/recordings/${this.token}/${file}`, this.folder).href;
  }

  /** Reports what the node says, until the recording is ready or never will be. */
  async watch(report: (found: Info | Obstacle) => void): Promise<void> {
    for (;;) {
      const found = await this.look();
      report(found);
      const delay = typeof found === 'string' ? RETRY_DELAYS[found] : undefined;
      if (delay === undefined) return;
      await sleep(delay);
    }
  }

  async look(): Promise<Info | Obstacle> {
    if (this.token === '') return 'invalid';
    try {
      const response = await this.#get('info.json');
      return response.ok ? readInfo(await response.json()) : (REFUSALS.get(response.status) ?? 'unreachable');
    } catch {
      return 'unreachable';
    }
  }

  /** Has the node export the MP4. @returns whether it can be downloaded now */
  async exportMP4(): Promise<boolean> {
    try {
      for (;;) {
        const response = await this.#get('video.mp4', { Range: 'bytes=0-0' });
        await response.body?.cancel();
        if (response.status !== 202) return response.ok;
        await sleep(1_000 * Math.min(Math.max(Number(response.headers.get('Retry-After')) || 0, EXPORT_POLL_MIN), EXPORT_POLL_MAX));
      }
    } catch {
      return false;
    }
  }

  #get(file: File, headers: HeadersInit = {}): Promise<Response> {
    return fetch(this.url(file), { headers, cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT) });
  }
}

function readInfo(json: unknown): Info | Obstacle {
  const { state, room, started, seconds, bytes, expires, mp4 } = record(json);
  if (state === 'recording' || state === 'storing') return state;
  if (state !== 'ready') return 'unreachable';
  return { room: label(room, 1_024), started: new Date(string(started)), seconds: amount(seconds), bytes: amount(bytes), expires: new Date(string(expires)), mp4: mp4 === true };
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
