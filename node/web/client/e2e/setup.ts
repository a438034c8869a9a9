/**
 * Starts what all tests share: a node and a Chromium.
 */
import { chromium } from 'playwright-core';
import type { TestProject } from 'vitest/node';
import { launchOptions } from './chromium';
import { startNode } from './node';

declare module 'vitest' {
  interface ProvidedContext {
    /** where the node serves the page */
    origin: string;
    /** endpoint of the browser */
    browser: string;
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const node = await startNode();
  const browser = await chromium.launchServer(launchOptions(['--use-fake-device-for-media-stream', '--use-fake-ui-for-media-stream']));
  project.provide('origin', node.origin);
  project.provide('browser', browser.wsEndpoint());
  return async () => {
    await browser.close();
    await node.stop();
  };
}
