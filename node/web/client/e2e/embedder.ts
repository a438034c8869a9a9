/** Sites that embed a meeting with Jitsi's React SDK. */
import type { Page } from 'playwright-core';
import { build } from 'vite';
import { expect } from 'vitest';
import { Guest, SOON } from './guest';
import { serve, type Served } from './server';

declare global {
  interface Window {
    /** These three are set by site/app.js. */
    api: Record<string, (...args: unknown[]) => unknown>;
    events: { name: string; id?: string }[];
    messages: { method: string }[];
  }
}

let script: string | undefined;

export async function serveSite(): Promise<Served> {
  if (script === undefined) {
    const lib = { entry: 'e2e/site/app.js', formats: ['iife' as const], name: 'site' };
    const [bundle] = [
      await build({
        configFile: false,
        logLevel: 'error',
        define: { 'process.env.NODE_ENV': '"production"' },
        build: { write: false, minify: false, lib },
      }),
    ].flat();
    if (!bundle || !('output' in bundle)) throw new Error('the site was not built');
    script = bundle.output[0].code;
  }
  return serve(({ url }, response) => {
    response.setHeader('Content-Type', url === '/app.js' ? 'text/javascript' : 'text/html');
    response.end(url === '/app.js' ? script : '<!doctype html><main></main><script src="/app.js"></script>');
  });
}

/** Reloads the frame through about:blank, and forgets the events so far. */
async function reloadFrame(page: Page): Promise<void> {
  const address = await page.evaluate(async () => {
    const frame = document.querySelector('iframe')!;
    const { src } = frame;
    await new Promise((resolve) => {
      frame.addEventListener('load', resolve, { once: true });
      frame.src = 'about:blank';
    });
    return src;
  });
  // This must be a second call. Playwright 1.65 drops a cross-site frame's session only after a round trip to the
  // page. If the frame is back by then, it drops the new session, and calls on the frame never return.
  await page.evaluate((src) => {
    window.events.length = 0;
    document.querySelector('iframe')!.src = src;
  }, address);
}

/** @param props of the SDK's component, with the node's `domain` */
export async function embed(site: string, name: string, props: object) {
  const all = { userInfo: { displayName: name }, configOverwrite: { prejoinConfig: { enabled: false } }, ...props };
  const guest = await Guest.at('', {
    site,
    room: `?props=${encodeURIComponent(JSON.stringify(all))}`,
    options: { ignoreHTTPSErrors: true },
  });
  const { page } = guest;
  await page.waitForFunction(() => 'api' in window);
  const call = (method: string, ...args: unknown[]) =>
    page.evaluate(([of, values]) => window.api[of]!(...values), [method, args] as const);
  return {
    guest,
    call,
    frame: page.frameLocator('iframe'),
    reloadFrame: () => reloadFrame(page),
    command: (...args: unknown[]) => call('executeCommand', ...args),
    gets: (event: string, fields: object = {}) =>
      expect
        .poll(() => page.evaluate(() => window.events), SOON)
        .toContainEqual(expect.objectContaining({ name: event, ...fields })),
  };
}
