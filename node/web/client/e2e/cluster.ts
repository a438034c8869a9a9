import { execFileSync } from 'node:child_process';
import { expect, onTestFinished } from 'vitest';
import { freePort, startNode, type Node } from './node';

/** What browsers log of a node that has died. */
export const NODE_GONE = /^Failed to load resource|WebSocket connection/;

/** Starts two nodes for one test, and waits until each lists the other in config.js. @param flags of both */
export function startCluster(...flags: string[]): Promise<[Node, Node]> {
  return startPair(flags, flags);
}

/** Is startCluster for nodes that differ. */
export async function startPair(firstFlags: string[], secondFlags: string[]): Promise<[Node, Node]> {
  const secret = execFileSync(process.env['ATOLL_BIN']!, ['secret'], { encoding: 'utf8' }).trim();
  const start = async (...own: string[]): Promise<Node> => {
    // A page stays at the node that serves it.
    const flags = ['--gather', 'off', '--region', 'eu', '--node-url', '{origin}'];
    const node = await startNode('--secret', secret, ...flags, ...own);
    onTestFinished(node.stop);
    return node;
  };
  const mesh = `127.0.0.1:${await freePort()}`;
  const first = await start(...firstFlags, '--mesh', mesh);
  const second = await start(...secondFlags, '--mesh', '127.0.0.1:0', '--join', mesh);
  const config = async ({ origin }: Node): Promise<string> => (await fetch(`${origin}/config.js`)).text();
  await expect.poll(() => config(first), { timeout: 30_000 }).toContain(second.origin);
  await expect.poll(() => config(second), { timeout: 30_000 }).toContain(first.origin);
  return [first, second];
}
