import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type RequestOptions } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { expect, inject, test } from 'vitest';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';

useBrowser();

/** A site that has the node below a path. It takes the path off and says nothing of it, as nginx does unless it is told to. */
async function siteWith(path: string): Promise<{ origin: string; close: () => void }> {
  const inner = (asked: IncomingMessage): RequestOptions => {
    const { hostname, port } = new URL(inject('origin'));
    return { hostname, port, path: asked.url!.replace(path, ''), method: asked.method!, headers: asked.headers };
  };
  const site = createServer((asked, answer) => {
    if (!asked.url!.startsWith(`${path}/`)) return void answer.writeHead(404).end('another part of the site\n');
    asked.pipe(
      request(inner(asked), (got) => {
        answer.writeHead(got.statusCode!, got.headers);
        got.pipe(answer);
      }),
    );
  });
  const sockets = new Set<Socket>();
  site.on('upgrade', (asked: IncomingMessage, outside: Socket) => {
    if (!asked.url!.startsWith(`${path}/`)) return void outside.destroy();
    const there = request(inner(asked)).end();
    there.on('upgrade', (got, inside) => {
      const lines = got.rawHeaders.flatMap((name, i, all) => (i % 2 === 0 ? [`${name}: ${all[i + 1]}`] : []));
      outside.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('\r\n')}\r\n\r\n`);
      outside.pipe(inside).pipe(outside);
      for (const one of [outside, inside]) sockets.add(one.on('error', () => undefined));
    });
  });
  site.listen(0, '127.0.0.1');
  await once(site, 'listening');
  const close = (): void => {
    site.close();
    site.closeAllConnections();
    for (const one of sockets) one.destroy();
  };
  return { origin: `http://localhost:${(site.address() as AddressInfo).port}`, close };
}

test('the page works below a path of a site, and people there meet those who come to the node itself', async () => {
  const { origin, close } = await siteWith('/services/meet');
  try {
    const room = newRoom();
    const ann = await Guest.in(room, 'Ann', { site: `${origin}/services/meet`, look: LOOKS[0]! });
    const bob = await Guest.in(`${room}/`, 'Bob', { look: LOOKS[1]! });
    await ann.sees('Bob', LOOKS[1]!.hue);
    await bob.sees('Ann', LOOKS[0]!.hue);
    await ann.click('leave');
    await ann.click('do-leave');
    await ann.page.click('text=Start page');
    await ann.page.waitForURL(`${origin}/services/meet/`);
    await ann.page.waitForSelector('[data-testid=room-name]');
  } finally {
    close();
  }
});

test('tenants have rooms of their own', async () => {
  const room = newRoom();
  const ann = await Guest.in(`reef/${room}`, 'Ann', { look: LOOKS[0]! });
  const bob = await Guest.in(`Reef/${room}/`, 'Bob', { look: LOOKS[1]! });
  const eve = await Guest.in(`shore/${room}`, 'Eve');
  await ann.sees('Bob', LOOKS[1]!.hue);
  await bob.sees('Ann', LOOKS[0]!.hue);
  expect(await ann.tiles()).toBe(2);
  expect(await eve.tiles()).toBe(1);
});

test('the start page opens what is typed or pasted', async () => {
  const room = newRoom();
  const ann = await Guest.at('');
  const open = async (typed: string): Promise<string> => {
    await ann.page.goto(inject('origin'));
    await ann.page.fill('[data-testid=room-name]', typed);
    await ann.click('open');
    await ann.page.waitForSelector('[data-testid=join]');
    return ann.page.locator('h1').innerText();
  };
  expect(await open(`Q1/Q2 ${room}`)).toBe(`q1-q2 ${room}`);
  expect(await open(`${inject('origin')}/reef/${room}#config.startWithAudioMuted=true`)).toBe(room);
  expect(new URL(ann.page.url()).pathname).toBe(`/reef/${room}`);
  await ann.page.goto(inject('origin'));
  await ann.page.fill('[data-testid=room-name]', '会'.repeat(114));
  await ann.click('open');
  expect(await ann.page.locator('[role=alert]').innerText()).toBe('This name is too long.');
});
