import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The last release, as in the Makefile. */
export const RELEASE = '8234c7bc';

export interface Node {
  origin: string;
  /** @param binary replaces the node's, and the flags with which it was started */
  restart: (binary?: string) => Promise<void>;
  stop: () => Promise<void>;
  kill: () => void;
}

/** Starts a node of the binary that ATOLL_BIN names, on free ports and with a data folder of its own. In flags, {origin} and {data} stand for its own. */
export function startNode(...flags: string[]): Promise<Node> {
  const binary = process.env['ATOLL_BIN'];
  if (!binary) throw new Error('ATOLL_BIN must name the binary of a node');
  return startBinary(binary, flags);
}

export async function startBinary(first: string, flags: readonly string[]): Promise<Node> {
  const data = await mkdtemp(join(tmpdir(), 'atoll-e2e-'));
  const [http, media] = await Promise.all([freePort(), freePort()]);
  const origin = `http://localhost:${http}`;
  const own = flags.map((flag) => flag.replace('{origin}', origin).replace('{data}', data));
  const start = async (binary = first) => {
    const started = spawn(
      binary,
      ['run', '--http', `127.0.0.1:${http}`, '--media', `:${media}`, '--admin', 'off', '--turn', 'off', '--mesh', 'off', '--data', data, ...(binary === first ? own : [])],
      { stdio: ['ignore', 'ignore', 'inherit'], env: plain(process.env) },
    );
    await healthy(`${origin}/about/health`);
    return started;
  };
  let node = await start();
  const terminate = async () => {
    node.kill();
    if (node.exitCode === null && node.signalCode === null) await once(node, 'exit');
  };
  return {
    origin,
    kill: () => void node.kill('SIGKILL'),
    restart: async (binary) => {
      await terminate();
      node = await start(binary);
    },
    stop: async () => {
      await terminate();
      await rm(data, { recursive: true, force: true });
    },
  };
}

/** The environment without what nodes take as their settings. */
function plain(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !name.startsWith('ATOLL_')));
}

/** Ports below Linux's ephemeral ones, which a running node could take for a socket of its own before the next has bound them. */
const PORTS = { first: 20_000, pairs: 6000 };
let lastPair = Math.floor(Math.random() * PORTS.pairs);

/** Returns a port that is free for TCP and UDP, and whose successor is free for the links of a mesh. */
export async function freePort(): Promise<number> {
  for (let tried = 0; tried < PORTS.pairs; tried++) {
    const port = PORTS.first + 2 * (++lastPair % PORTS.pairs);
    const sockets = [createServer().listen(port), createSocket('udp4').bind(port), createSocket('udp4').bind(port + 1)];
    const bound = await Promise.allSettled(sockets.map((socket) => once(socket, 'listening')));
    await Promise.all(sockets.map((socket) => new Promise((resolve) => socket.close(() => resolve(undefined)))));
    if (bound.every(({ status }) => status === 'fulfilled')) return port;
  }
  throw new Error('no port');
}

async function healthy(url: string): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    try {
      if ((await fetch(url)).ok) return;
    } catch (error) {
      if (attempt === 100) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
