/** The secret of an encrypted meeting on its way through homing, logins and frames. */
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Guest, LOOKS, newKey, newRoom, SILENT, SOON, useBrowser } from '../guest';
import { freePort, startNode } from '../node';
import { startProvider } from '../provider';

useBrowser();

const secretOf = (key: string): string => key.slice('key='.length);

async function start(...flags: string[]) {
  const node = await startNode(...flags);
  onTestFinished(node.stop);
  return node;
}

/** Returns the flags of a node at which only those who have logged in at a provider may create rooms. */
async function withProvider(): Promise<string[]> {
  const provider = await startProvider('atoll');
  const folder = await mkdtemp(join(tmpdir(), 'atoll-openid-'));
  onTestFinished(() => Promise.all([provider.stop(), rm(folder, { recursive: true })]).then(() => undefined));
  await writeFile(join(folder, 'secret'), 'client secret', { mode: 0o600 });
  return ['--login', JSON.stringify({ openid: [{ name: 'School', issuer: provider.issuer, 'client-id': 'atoll', 'client-secret-file': join(folder, 'secret') }], rooms: { enter: 'everybody' } })];
}

/** Serves a site whose script makes a frame with the node's iframe API. */
async function startSite(): Promise<string> {
  const server = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end('<!doctype html><body>')).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function embed(site: string, node: string, options: object): Promise<Guest> {
  const guest = await Guest.at('', { site });
  await guest.page.addScriptTag({ url: `${node}/external_api.js` });
  await guest.page.evaluate(`window.api = new JitsiMeetExternalAPI('${node}', ${JSON.stringify({ height: 600, ...options })});
    window.texts = [];
    api.on('endpointTextMessageReceived', ({ data }) => texts.push(data.eventData.text)); 0`);
  return guest;
}

/** Collects the addresses, headers and bodies of all requests of a guest's tabs, and what they send by WebSocket. */
function overhear({ page }: Guest): string[] {
  const heard: string[] = [];
  page.context().on('request', (request) => heard.push(request.url(), JSON.stringify(request.headers()), request.postData() ?? ''));
  page.on('websocket', (socket) => {
    heard.push(socket.url());
    socket.on('framesent', ({ payload }) => heard.push(String(payload)));
  });
  return heard;
}

test('homing moves the sockets of an encrypted meeting, not its page', async () => {
  const cluster = ['--secret', execFileSync(process.env['ATOLL_BIN']!, ['secret'], { encoding: 'utf8' }).trim(), '--node-url', '{origin}'];
  const mesh = `127.0.0.1:${await freePort()}`;
  const far = await start(...cluster, '--region', 'us', '--mesh', mesh);
  const near = await start(...cluster, '--region', 'eu', '--mesh', '127.0.0.1:0', '--join', mesh);
  await expect.poll(async () => (await fetch(`${far.origin}/config.js`)).text(), SOON).toContain(near.origin);
  const [room, hash] = [newRoom(), newKey()];
  // The page's own node answers measurements late.
  const script = (): void => {
    const { fetch } = window;
    window.fetch = async (url, init) => {
      if (new URL(String(url), location.href).origin === location.origin) await new Promise((resolve) => setTimeout(resolve, 150));
      return fetch(url, init);
    };
  };
  const ann = await Guest.in(room, 'Ann', { site: far.origin, hash, script, look: { ...LOOKS[0]!, lines: 180 } });
  const bob = await Guest.in(room, 'Bob', { site: near.origin, hash: `${hash}&${SILENT}` });
  await bob.sees('Ann', LOOKS[0]!.hue);
  const hosts = await ann.page.evaluate(() => (window as unknown as { sockets: WebSocket[] }).sockets.filter(({ url }) => !url.includes('standby=1')).map(({ url }) => new URL(url).host));
  expect([new URL(ann.page.url()).origin, new Set(hosts)]).toEqual([far.origin, new Set([new URL(near.origin).host])]);
});

test('the founder is still encrypted after a login at a provider', async () => {
  const { origin: site } = await start(...(await withProvider()));
  const [room, key] = [newRoom(), newKey()];
  const ann = await Guest.at('', { site, room, hash: key });
  const heard = overhear(ann);
  await ann.click('join');
  await ann.click('log-in');
  const way = (await ann.page.getAttribute('[data-testid=log-in-at]', 'href'))!;
  await ann.click('log-in-at');
  await ann.click('join');
  await ann.joined();
  await ann.shows('encrypted');
  expect(ann.page.url()).toBe(`${site}/${room}#${key}`);
  expect(await ann.page.evaluate(() => localStorage.getItem('atoll.session'))).toMatch(/^ey/);
  expect(heard.join('\n')).toContain('/callback');
  expect(heard.join('\n')).not.toContain(secretOf(key));

  // Another tab has not kept the secret, and must not go on in clear.
  const other = await Guest.at('', { site, beside: ann });
  await other.page.goto(way);
  await other.shows('cannot-encrypt', 'Open the whole link.');
});

test('logins by password and by token keep the meeting encrypted', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'atoll-login-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [accounts, secretFile, tokenSecret] = [join(folder, 'accounts'), join(folder, 'secret'), 'a secret of the school, long enough'];
  execFileSync(process.env['ATOLL_BIN']!, ['user', 'add', '--file', accounts, '--shown', 'Ann', 'ann'], { input: 'coral & sand\n' });
  await writeFile(secretFile, tokenSecret, { mode: 0o600 });
  const { origin: site } = await start('--login', JSON.stringify({ accounts, tokens: { issuer: 'school', 'secret-file': secretFile } }));
  const [room, key] = [newRoom(), newKey()];

  const ann = await Guest.at('', { site, room, hash: key, look: { ...LOOKS[0]!, lines: 180 } });
  const heard = overhear(ann);
  await ann.page.reload(); // its socket was open before anybody listened
  await ann.click('join');
  await ann.click('log-in');
  await ann.page.keyboard.type('ann');
  await ann.page.fill('[data-testid=log-in-password]', 'coral & sand');
  await ann.page.keyboard.press('Enter');
  await ann.joined();

  const signed = [{ alg: 'HS256' }, { iss: 'school', room: '*', context: { user: { name: 'Bob' } } }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const bob = await Guest.at('', { site, room: `${room}?jwt=${signed}.${createHmac('sha256', tokenSecret).update(signed).digest('base64url')}`, hash: key });
  const heardOfBob = overhear(bob);
  await bob.page.reload();
  await bob.click('join');
  await bob.sees('Ann', LOOKS[0]!.hue);
  for (const guest of [ann, bob]) {
    await guest.shows('encrypted');
    expect(guest.page.url()).toBe(`${site}/${room}#${key}`);
  }
  for (const sent of [heard, heardOfBob]) {
    expect(sent.join('\n')).toContain('urn:atoll:e2ee');
    expect(sent.join('\n')).not.toContain(secretOf(key));
  }
});

test('sites pass the secret to their frames, and their texts are encrypted', async () => {
  const site = await startSite();
  const { origin } = await start('--embed', site);
  const [room, key] = [newRoom(), newKey()];
  const ann = await embed(site, origin, { roomName: `${room}#${key}` });
  const bob = await embed(site, origin, { roomName: room, configOverwrite: { e2ee: { key: secretOf(key) } } });
  const heard = overhear(ann);
  for (const { page } of [ann, bob]) await page.frameLocator('iframe').getByTestId('join').click();
  for (const { page } of [ann, bob]) await page.frameLocator('iframe').locator('.tile:not([data-local]) audio').waitFor({ state: 'attached' });
  const id = await ann.page.frameLocator('iframe').locator('.tile:not([data-local])').getAttribute('data-endpoint');
  await ann.page.evaluate(`for (const to of ['', '${id}']) api.executeCommand('sendEndpointTextMessage', to, to ? 'wreck for Bob' : 'wreck for all')`);
  await expect.poll(() => bob.page.evaluate('texts.toSorted()'), SOON).toEqual(['wreck for Bob', 'wreck for all']);
  expect(heard.join('\n')).toContain('endpoint-text-message');
  expect([...heard, ...ann.requests.map((request) => request.url())].join('\n')).not.toMatch(new RegExp(`wreck|${secretOf(key)}`));
});

test('a login from a frame continues encrypted in a new tab', async () => {
  const site = await startSite();
  const { origin } = await start('--embed', site, ...(await withProvider()));
  const [room, key] = [newRoom(), newKey()];
  const ann = await embed(site, origin, { roomName: `${room}#${key}` });
  const heard = overhear(ann);
  const opened = ann.page.context().waitForEvent('page');
  for (const id of ['join', 'log-in', 'log-in-at']) await ann.page.frameLocator('iframe').getByTestId(id).click();
  const tab = await opened;
  await tab.getByTestId('encrypted-note').waitFor();
  expect([tab.url(), await tab.getByTestId('name').inputValue()]).toEqual([`${origin}/${room}#${key}`, 'Ann']);
  expect(heard.join('\n')).not.toContain(secretOf(key));
});
