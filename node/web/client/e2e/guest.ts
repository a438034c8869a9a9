/** A person at a page, and what they can see and hear. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { chromium, type Browser, type BrowserContext, type BrowserContextOptions, type Page, type Request } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, inject } from 'vitest';
import { launchOptions } from './chromium';
import { pretend, type Look } from './person';

const PATIENCE = 30_000;
/** The options of expect.poll for something that media has to bring about. */
export const SOON = { timeout: PATIENCE };
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** The colours and tones by which video and audio are told apart. */
export const LOOKS: readonly Look[] = [
  { hue: 190, tone: 440 },
  { hue: 20, tone: 660 },
  { hue: 280, tone: 880 },
];

let browser: Browser;
let rooms = 0;
const present: Guest[] = [];

/**
 * To be called once in every test file.
 * @param flags if given, the file gets its own Chromium with these flags instead of the shared one
 */
export function useBrowser(flags?: () => string[]): void {
  beforeAll(async () => {
    browser = await (flags ? chromium.launch(launchOptions(flags())) : chromium.connect(inject('browser')));
  });
  afterEach(async () => {
    const all = present.splice(0);
    const complaints = all.flatMap(({ name, complaints: of, expected }) => of.filter((complaint) => !expected?.test(complaint)).map((complaint) => `${name}: ${complaint}`));
    await Promise.all(all.map(({ page }) => page.context().close()));
    expect(complaints).toEqual([]);
  });
  afterAll(() => browser.close());
}

/** The parameter of a link to a new encrypted meeting. */
export function newKey(): string {
  return `key=${randomBytes(32).toString('base64url')}`;
}

/** The parameters of a link for a test that needs no media. */
export const SILENT = 'config.startWithAudioMuted=true&config.startWithVideoMuted=true';

/** A room that nobody is in yet. */
export function newRoom(): string {
  return `reef-${process.pid}-${++rooms}`;
}

export interface Visit {
  room?: string;
  /** where the site is, when not at the node itself */
  site?: string;
  /** further parameters of the link's hash */
  hash?: string;
  /** 'devices' leaves getUserMedia and getDisplayMedia to the browser */
  look?: Look | 'devices';
  /** runs in the page before its own scripts */
  script?: () => void;
  /** opens the page as another tab of this guest's browser */
  beside?: Guest;
  options?: BrowserContextOptions;
  viewport?: { width: number; height: number };
  colorScheme?: 'light' | 'dark';
}

/** Edits config.js as an operator can, because the pages share a busy machine and tests judge resolutions. */
function withoutRelief(): void {
  let config: object | undefined;
  Object.defineProperty(window, 'config', {
    configurable: true,
    get: () => config,
    set: (value) => (config = { ...value, videoQuality: { ...value.videoQuality, enableAdaptiveMode: false } }),
  });
}

function newContext({ viewport = { width: 1280, height: 720 }, colorScheme = 'light', options }: Visit): Promise<BrowserContext> {
  return browser.newContext({ viewport, colorScheme, permissions: ['camera', 'microphone'], ...options });
}

export class Guest {
  /** everything that the page has requested */
  readonly requests: Request[] = [];
  /** errors of the page */
  readonly complaints: string[] = [];
  /** matches the errors that do not fail a test */
  expected?: RegExp;

  private constructor(
    readonly name: string,
    readonly page: Page,
  ) {
    page.on('request', (request) => this.requests.push(request));
    page.on('pageerror', (error) => this.complaints.push(String(error)));
    page.on('console', (message) => {
      if (message.type() === 'error') this.complaints.push(message.text());
    });
  }

  /** Opens the page before joining. */
  static async at(name: string, visit: Visit = {}): Promise<Guest> {
    const page = await (visit.beside?.page.context() ?? (await newContext(visit))).newPage();
    page.setDefaultTimeout(PATIENCE);
    if (visit.look !== 'devices') await page.addInitScript(pretend, visit.look ?? LOOKS[0]!);
    await page.addInitScript(withoutRelief);
    if (visit.script) await page.addInitScript(visit.script);
    await page.addInitScript(keepConnection);
    await page.addInitScript(keepSockets);
    const guest = new Guest(name, page);
    present.push(guest);
    const hash = name === '' ? '' : `#userInfo.displayName=${encodeURIComponent(JSON.stringify(name))}`;
    const further = visit.hash === undefined ? '' : `${hash === '' ? '#' : '&'}${visit.hash}`;
    await page.goto(`${visit.site ?? inject('origin')}/${visit.room ?? ''}${hash}${further}`);
    return guest;
  }

  /** Opens the page and joins. */
  static async in(room: string, name: string, visit: Visit = {}): Promise<Guest> {
    const guest = await Guest.at(name, { ...visit, room });
    await guest.click('join');
    await guest.joined();
    return guest;
  }

  joined(): Promise<unknown> {
    return this.page.waitForSelector('[data-phase=joined]');
  }

  click(id: string): Promise<void> {
    return this.page.click(`[data-testid="${id}"]`);
  }

  /** Waits for an element that contains a text. */
  shows(id: string, text: string | RegExp = ''): Promise<void> {
    return this.page.getByTestId(id).filter({ hasText: text }).first().waitFor();
  }

  lacks(id: string): Promise<void> {
    return this.page.getByTestId(id).first().waitFor({ state: 'detached' });
  }

  /** Returns the content of the file that an action downloads. */
  async download(action: () => Promise<void>): Promise<string> {
    const [download] = await Promise.all([this.page.waitForEvent('download'), action()]);
    return (await buffer(await download.createReadStream())).toString();
  }

  /** The tile of somebody by name, or of their screen. */
  tile(label: string): string {
    const labels = [label, `${label}, speaking`, `${label} (you)`, `${label} (you), speaking`];
    return `:is(${labels.map((of) => `.tile[aria-label="${of}"]`).join()})`;
  }

  async act(label: string, action: string): Promise<void> {
    await this.page.focus(`${this.tile(label)} [data-testid=menu]`);
    await this.page.keyboard.press('Enter');
    await this.page.click(`.menu:popover-open [data-testid="do-${action}"]`);
  }

  /** Opens what stands behind the button with the dots. */
  async more(item: string): Promise<void> {
    await this.click('more');
    await this.click(`do-${item}`);
    await this.page.waitForSelector('dialog[open]');
  }

  async openChat(): Promise<void> {
    if ((await this.page.locator('.chat, [data-testid=chat][aria-expanded=true]').count()) === 0) await this.click('chat');
  }

  async write(text: string): Promise<void> {
    await this.openChat();
    await this.page.fill('[data-testid=chat-input]', text);
    await this.page.press('[data-testid=chat-input]', 'Enter');
  }

  /** Waits for a message, links in it included. */
  async reads(text: string): Promise<void> {
    await this.openChat();
    await this.page.waitForFunction(
      (want) => [...document.querySelectorAll('[data-testid=chat-body]')].some((body) => body.textContent === want), text,
    );
  }

  tiles(): Promise<number> {
    return this.page.locator('.tile').count();
  }

  /** Waits until a tile's video has a hue at a position; undefined for white. */
  sees(label: string, hue: number | undefined, at?: { x: number; y: number }): Promise<void> {
    return this.seesIn(this.tile(label), hue, at);
  }

  /** @param within selects the element that contains the video */
  async seesIn(within: string, hue: number | undefined, at = { x: 0.5, y: 0.93 }): Promise<void> {
    await expect
      .poll(() => this.page.evaluate(hueAt, { selector: `${within} video`, at }), { timeout: PATIENCE })
      .toSatisfy((seen: number | null | undefined) =>
        hue === undefined ? seen === null : typeof seen === 'number' && Math.abs(((seen - hue + 540) % 360) - 180) < 15,
      );
  }

  /** Waits until somebody's tone comes out of their tile. */
  hears(label: string, tone: number): Promise<void> {
    return this.hearsIn(this.tile(label), tone);
  }

  async hearsIn(within: string, tone: number): Promise<void> {
    await expect
      .poll(() => this.page.evaluate(loudest, `${within} audio`), { timeout: PATIENCE, interval: 300 })
      .toSatisfy((heard: number) => Math.abs(heard - tone) < 30);
  }

  /** Waits for a notice that contains a text. */
  async notice(text: string): Promise<void> {
    await this.page.locator('[role=status] .notice', { hasText: text }).waitFor();
  }

  /** Changes something in the settings dialog. */
  async settings(change: (page: Page) => Promise<unknown>): Promise<void> {
    await this.more('devices');
    await change(this.page);
    await this.click('devices-done');
    await this.page.waitForSelector('dialog', { state: 'detached' });
  }

  /** The bytes of one kind of media that the page receives within half a second. */
  receives(kind: 'audio' | 'video'): Promise<number> {
    return this.page.evaluate(async (of) => {
      const total = async (): Promise<number> => {
        let bytes = 0;
        (await window.connection.getStats()).forEach((one: RTCInboundRtpStreamStats) => (bytes += one.type === 'inbound-rtp' && one.kind === of ? one.bytesReceived! : 0));
        return bytes;
      };
      const before = await total();
      await new Promise((resolve) => setTimeout(resolve, 500));
      return (await total()) - before;
    }, kind);
  }

  /** Puts the page into the background or brings it back. A headless browser hides no tab by itself. */
  hide(hidden: boolean): Promise<void> {
    return this.page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, hidden);
  }

  /** Waits until every video has the height of its tile. */
  async sharp(): Promise<void> {
    await this.page.waitForFunction(() => [...document.querySelectorAll<HTMLVideoElement>('.tile video:not([hidden])')].every((video) => video.videoHeight >= video.clientHeight * 0.9));
  }

  /** The height of each displayed remote video, by name. */
  lines(): Promise<Record<string, number>> {
    return this.page.evaluate(() => Object.fromEntries([...document.querySelectorAll('.tile:not([data-local])')].map((tile) => [tile.querySelector('bdi')!.textContent, tile.querySelector('video')!.videoHeight])));
  }

  /** All receiver constraints sent so far. */
  asked(): Promise<{ onStageSources: string[]; defaultConstraints: { maxHeight: number }; constraints: Record<string, { maxHeight: number }> }[]> {
    return this.page.evaluate(() => (window as unknown as { asked: never[] }).asked);
  }

  /** Waits until the bridge channel is open: what goes by it is not kept for later. */
  async bridged(): Promise<void> {
    await this.page.waitForFunction(() => (window as unknown as { sockets: WebSocket[] }).sockets.some(({ url, readyState }) => url.includes('/colibri-ws') && readyState === WebSocket.OPEN));
  }

  /** Has the page take a message as if the node had sent it by the bridge channel. What the node itself says of that class is lost from now on. */
  told(message: { colibriClass: string; [field: string]: unknown }): Promise<void> {
    return this.page.evaluate((data) => {
      const { sockets, replaced } = window as unknown as { sockets: WebSocket[]; replaced: string[] };
      replaced.push(data.slice(0, data.indexOf(',')));
      const channel = sockets.findLast(({ url, readyState }) => url.includes('/colibri-ws') && readyState === WebSocket.OPEN)!;
      channel.dispatchEvent(new MessageEvent('message', { data }));
    }, JSON.stringify(message));
  }

  /** What axe finds wrong with what is on the screen. */
  async violations(): Promise<string[]> {
    if (!(await this.page.evaluate(() => 'axe' in window))) await this.page.evaluate(axe);
    return this.page.evaluate(async () => {
      const { axe: tool } = window as unknown as { axe: { run(): Promise<{ violations: { id: string; nodes: { html: string }[] }[] }> } };
      const { violations } = await tool.run();
      return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 120)).join(' | ')}`);
    });
  }

  /** Cuts the sockets of the page whose URL has this in it. */
  cut(part: string): Promise<void> {
    return this.page.evaluate((of) => {
      const { sockets } = window as unknown as { sockets: WebSocket[] };
      for (const socket of sockets) if (socket.url.includes(of)) socket.close();
    }, part);
  }

  /** Saves a screenshot in the folder that ATOLL_SHOTS names, if it is set. */
  async picture(file: string): Promise<void> {
    const folder = process.env['ATOLL_SHOTS'];
    if (!folder) return;
    mkdirSync(folder, { recursive: true });
    await this.page.mouse.move(0, 0);
    const { length } = await this.page.screenshot({ path: join(folder, file) });
    expect(length).toBeLessThan(300_000);
  }
}

declare global {
  interface Window {
    /** the page's latest peer connection */
    connection: RTCPeerConnection;
  }
}

/** Runs in the page. */
function keepConnection(): void {
  if (!window.RTCPeerConnection) return;
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration?: RTCConfiguration) {
      super(configuration);
      window.connection = this;
    }
  };
}

/** Runs in the page: its sockets, for tests that cut them, and what they ask the node for. */
function keepSockets(): void {
  const sockets: WebSocket[] = [];
  const asked: unknown[] = [];
  const replaced: string[] = [];
  const Plain = window.WebSocket;
  window.WebSocket = class extends Plain {
    constructor(url: string | URL, protocols?: string | string[]) {
      super(url, protocols);
      sockets.push(this);
      this.addEventListener('message', (event) => {
        if (event.isTrusted && replaced.some((of) => String(event.data).startsWith(of))) event.stopImmediatePropagation();
      });
    }
    override send(data: string): void {
      if (data.startsWith('{"colibriClass":"ReceiverVideoConstraints"')) asked.push(JSON.parse(data));
      super.send(data);
    }
  };
  Object.assign(window, { sockets, asked, replaced });
}

/** Runs in the page. @returns the hue there, null for white, undefined while there is no frame */
function hueAt({ selector, at }: { selector: string; at: { x: number; y: number } }): number | null | undefined {
  const video = document.querySelector<HTMLVideoElement>(selector);
  if (!video || video.hidden || video.videoWidth === 0 || video.paused) return undefined;
  const canvas = Object.assign(document.createElement('canvas'), { width: 64, height: 36 });
  const on = canvas.getContext('2d')!;
  on.drawImage(video, 0, 0, 64, 36);
  const [r = 0, g = 0, b = 0] = on.getImageData(Math.floor(at.x * 64), Math.floor(at.y * 36), 1, 1).data;
  const max = Math.max(r, g, b);
  const spread = max - Math.min(r, g, b);
  if (max > 235 && spread < 25) return null;
  if (spread < 40) return undefined;
  const sixth = max === r ? (g - b) / spread : max === g ? 2 + (b - r) / spread : 4 + (r - g) / spread;
  return (sixth * 60 + 360) % 360;
}

/** Runs in the page. @returns the loudest frequency of what an element plays, 0 for silence */
async function loudest(selector: string): Promise<number> {
  const element = document.querySelector<HTMLAudioElement>(selector);
  if (!element || element.muted || element.paused || element.volume === 0 || !element.srcObject) return 0;
  const context = new AudioContext();
  const analyser = new AnalyserNode(context, { fftSize: 4096 });
  context.createMediaStreamSource(element.srcObject as MediaStream).connect(analyser);
  await context.resume();
  await new Promise((resolve) => setTimeout(resolve, 200));
  const bins = new Float32Array(analyser.frequencyBinCount);
  analyser.getFloatFrequencyData(bins);
  const loud = bins.indexOf(Math.max(...bins));
  const level = bins[loud]!;
  const frequency = (loud * context.sampleRate) / analyser.fftSize;
  await context.close();
  return level > -60 ? frequency : 0;
}
