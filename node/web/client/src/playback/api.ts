/** The node's routes for one recording, which a link's token opens. */
import { amount, label, list, record, string } from '../xmpp/json';

export interface Info {
  /** '' for none */
  readonly title: string;
  readonly started: Date;
  readonly seconds: number;
  readonly bytes: number;
  readonly expires: Date;
  /** whether the node can export an MP4 */
  readonly mp4: boolean;
  /** whether there is also an MP4 with all cameras */
  readonly grid: boolean;
  /** whether the WebM is made on request, so that its size is unknown */
  readonly converted: boolean;
  /** the video that is ready sooner */
  readonly play: VideoFile;
  /** empty unless several are kept, each with something that the others missed; the first is the default */
  readonly copies: readonly string[];
}

export type Obstacle = 'recording' | 'storing' | 'unreachable' | 'invalid' | 'expired' | 'deleted' | 'login';
export type VideoFile = 'video.webm' | 'video.mp4' | 'video.mp4?layout=grid';
export type File = 'info.json' | VideoFile | 'speakers.vtt' | 'captions.vtt';

const REFUSALS = new Map<number, Obstacle>([[401, 'login'], [403, 'invalid'], [404, 'deleted'], [410, 'expired']]);
/** The obstacles that pass, and the time in ms after which the node is asked again. */
const RETRY_DELAYS: Readonly<Partial<Record<Obstacle, number>>> = { recording: 3_000, storing: 1_000, unreachable: 5_000 };
const TIMEOUT = 30_000;
/** in seconds */
const EXPORT_POLL_MIN = 1;
const EXPORT_POLL_MAX = 30;
/** How many requests in a row may find no node, such as one that restarts, while a video is awaited. */
const EXPORT_MISSES = 10;

export class RecordingFiles {
  /** '' if the link has none */
  readonly token: string;

  /** @param folder see baseOf @param hash of the link @param copy one of Info.copies, '' for the default */
  constructor(
    readonly folder: URL,
    hash: string,
    readonly copy = '',
  ) {
    // The token becomes a segment of a path.
    this.token = /^#([\w~-][\w.~%-]*)$/.exec(hash)?.[1] ?? '';
  }

  url(file: File): string {
    const url = new URL(`api/v1/recordings/${this.token}/${file}`, this.folder);
    if (this.copy !== '') url.searchParams.set('copy', this.copy);
    return url.href;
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

  /** Has the node make a video, unless it is there. @returns whether it can be fetched now */
  async prepare(file: VideoFile, onWait: () => void, wanted = () => true): Promise<boolean> {
    for (let misses = 0; wanted(); ) {
      const response = await this.#get(file, { Range: 'bytes=0-0' }).catch(() => null);
      response?.body?.cancel().catch(() => undefined);
      if (response?.status === 202) misses = 0;
      else if (response !== null && ![502, 503, 504].includes(response.status)) return response.ok && wanted();
      else if (++misses > EXPORT_MISSES) break;
      if (wanted()) onWait();
      await sleep(1_000 * Math.min(Math.max(Number(response?.headers.get('Retry-After')) || 0, EXPORT_POLL_MIN), EXPORT_POLL_MAX));
    }
    return false;
  }

  /** A browser would save the text of a 202 as the video. @returns whether the download has begun */
  async download(file: VideoFile, onWait: () => void): Promise<boolean> {
    if (!(await this.prepare(file, onWait))) return false;
    this.save(file);
    return true;
  }

  save(file: File): void {
    const url = this.url(file);
    Object.assign(document.createElement('a'), { href: `${url}${url.includes('?') ? '&' : '?'}download`, download: '' }).click();
  }

  #get(file: File, headers: HeadersInit = {}): Promise<Response> {
    return fetch(this.url(file), { headers, cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT) });
  }
}

function readInfo(json: unknown): Info | Obstacle {
  const { state, title, started, seconds, bytes, expires, mp4, grid, converted, play, copies } = record(json);
  if (state === 'recording' || state === 'storing') return state;
  if (state !== 'ready') return 'unreachable';
  return {
    title: label(title, 200),
    started: new Date(string(started)),
    seconds: amount(seconds),
    bytes: amount(bytes),
    expires: new Date(string(expires)),
    mp4: mp4 === true,
    grid: mp4 === true && grid === true,
    converted: converted === true,
    play: mp4 === true && play === 'video.mp4' ? play : 'video.webm',
    copies: list(copies).map((entry) => string(record(entry)['copy'])),
  };
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
