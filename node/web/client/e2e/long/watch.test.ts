import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { enter, inspect, open, PHONE, press } from '../access';
import { Guest, LOOKS, newRoom, SILENT, SOON, useBrowser, type Visit } from '../guest';
import { freePort, startNode } from '../node';
import { startProvider } from '../provider';
import { Path } from './encoders/path';

useBrowser();

const HOST = { ...LOOKS[0]!, lines: 180 };
const atoll = (args: string[], input = ''): string => execFileSync(process.env['ATOLL_BIN']!, args, { input, encoding: 'utf8' }).trim();

async function start(...flags: string[]): ReturnType<typeof startNode> {
  const node = await startNode(...flags);
  onTestFinished(node.stop);
  return node;
}

/** Opens the dialog and returns the watch link. */
async function watchLink(host: Guest): Promise<URL> {
  await host.more('broadcast');
  return new URL(await host.page.getByTestId('watch-link').inputValue());
}

/** Chromium logs every refused request and every node that is gone as an error. */
async function view(link: URL, visit: Visit = {}): Promise<Guest> {
  const viewer = await Guest.at('', { site: link.origin, room: link.pathname.slice(1) + link.search + link.hash, ...visit });
  viewer.expected = /^Failed to load resource/;
  return viewer;
}

async function watches(viewer: Guest): Promise<void> {
  await viewer.seesIn('.watch', HOST.hue);
  await viewer.hearsIn('.watch', HOST.tone);
}

/** Runs in the page: as Safari, it plays no audio before a click. */
function blockAutoplay(): void {
  const play = HTMLMediaElement.prototype.play;
  let clicked = false;
  addEventListener('click', () => (clicked = true), true);
  HTMLMediaElement.prototype.play = function () {
    return clicked || this.muted ? play.call(this) : Promise.reject(new DOMException('', 'NotAllowedError'));
  };
}

test('a viewer waits for the broadcast, everybody is told, and a password keeps out those without the link', async () => {
  const room = `team/Caf%C3%A9%20Q%26A%20${newRoom()}`;
  const ann = await Guest.in(room, 'Ann', { look: HOST, viewport: PHONE });
  await open(ann, 'broadcast');
  const link = new URL(await ann.page.getByTestId('watch-link').inputValue());
  await inspect(ann, 'broadcast-dialog');
  const keyed = await view(link, { viewport: PHONE, script: blockAutoplay });
  await keyed.shows('watch-status', 'The broadcast has not begun.');
  await inspect(keyed, 'watch-waiting');

  await press(ann, 'broadcast-switch');
  await keyed.seesIn('.watch', HOST.hue);
  await keyed.shows('watch-audio', 'Turn audio on');
  await inspect(keyed, 'watch-playing');
  await press(keyed, 'watch-audio');
  await keyed.hearsIn('.watch', HOST.tone);

  const bare = await view(new URL(link.pathname + link.search, link), { viewport: PHONE, options: { locale: 'de' } });
  await watches(bare);
  const bob = await Guest.at('Bob', { room, viewport: PHONE, hash: `${SILENT}&config.prejoinConfig.enabled=false` });
  await bob.shows('consent', 'This meeting is being broadcast to viewers.');
  await bob.click('consent-join');
  await bob.shows('broadcast-mark', 'LIVE · 2');
  await bob.shows('present', '2');
  await inspect(bob, 'broadcast-mark');

  await ann.click('broadcast-done');
  await ann.more('lock');
  await enter(ann, 'lock-password', 'sésame ~ 100%');
  await bare.shows('watch-status', 'Diese Übertragung braucht');
  await enter(bare, 'password', 'wrong');
  await bare.shows('problem');
  await inspect(bare, 'watch-locked');
  await enter(bare, 'password', 'sésame ~ 100%');
  await Promise.all([watches(bare), watches(keyed)]);

  await ann.more('broadcast');
  await ann.click('replace-viewer-key');
  await ann.click('confirm');
  await keyed.shows('password');
  await ann.click('broadcast-switch');
  await bob.notice('Ann stopped the broadcast.');
  await bob.lacks('broadcast-mark');
  await bare.shows('watch-status', 'Die Übertragung ist beendet.');
});

test('a viewer moves on when its node is killed or stopped', async () => {
  const mesh = `127.0.0.1:${await freePort()}`;
  const cluster = ['--secret', atoll(['secret']), '--node-url', '{origin}'];
  const first = await start(...cluster, '--mesh', mesh);
  const ann = await Guest.in(newRoom(), 'Ann', { site: first.origin, look: HOST });
  // They start after the host has joined, or homing could take her to a node that is about to die.
  const others = await Promise.all([0, 1].map(() => start(...cluster, '--mesh', '127.0.0.1:0', '--join', mesh)));
  const link = await watchLink(ann);
  await ann.click('broadcast-switch');
  const viewers: Guest[] = [];
  for (const { origin } of others) {
    await expect.poll(async () => (await fetch(`${origin}/config.js`)).text(), SOON).toContain(first.origin);
    viewers.push(await view(link, { site: origin }));
  }
  await Promise.all(viewers.map(watches));
  await ann.shows('broadcast-mark', 'LIVE · 2');

  for (const [index, how] of (['kill', 'stop'] as const).entries()) {
    const [viewer, node] = [viewers[index]!, others[index]!];
    const before = await viewer.page.evaluateHandle(() => document.querySelector('video')!.srcObject);
    const began = performance.now();
    void node[how]();
    await viewer.page.waitForFunction((old) => {
      const { srcObject, readyState } = document.querySelector('video')!;
      return srcObject !== old && readyState >= HTMLMediaElement.HAVE_CURRENT_DATA;
    }, before);
    console.info(`${how}: video from another node after ${Math.round(performance.now() - began)} ms`);
    await watches(viewer);
  }
  await Promise.all(viewers.map(watches));
  await ann.shows('broadcast-mark', 'LIVE · 2');
});

test('a viewer requests the audio that it loses in outages, and gets it', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { look: HOST });
  const link = await watchLink(ann);
  const path = await Path.to(`${link.origin}/whep/${room}`);
  const viewer = await view(link);
  await viewer.page.route(/\/whep\/.*channel=1/, async (route) => {
    await route.fulfill({ response: await route.fetch({ url: path.url }) });
  });
  await ann.click('broadcast-switch');
  await watches(viewer);
  const afterOutages = async (count: number): Promise<{ nackCount: number; packetsLost: number }> => {
    for (let n = 0; n < count; n++) {
      await path.cut(80);
      await viewer.page.waitForTimeout(720);
    }
    return viewer.page.evaluate(async () => {
      const report = await window.connection.getStats();
      return [...report.values()].find(({ type, kind }) => type === 'inbound-rtp' && kind === 'audio');
    });
  };
  const before = await afterOutages(2);
  const after = await afterOutages(8);
  expect(after.nackCount).toBeGreaterThan(before.nackCount);
  expect(after.packetsLost - before.packetsLost).toBeLessThan(4); // of 32
});

test('a viewer stays connected to a meeting without audio or video', async () => {
  const ann = await Guest.in(newRoom(), 'Ann', { hash: SILENT });
  const link = await watchLink(ann);
  await ann.click('broadcast-switch');
  const viewer = await view(link);
  await viewer.page.waitForFunction(() => window.connection?.connectionState === 'connected');
  await viewer.page.waitForFunction(() => document.querySelector('audio')!.currentTime > 8);
  expect(viewer.requests.filter((request) => request.method() === 'DELETE')).toEqual([]);
});

test('where guests may not enter, a viewer logs in by password or at a provider, and keeps the key', async () => {
  const provider = await startProvider('atoll');
  const folder = await mkdtemp(join(tmpdir(), 'atoll-watch-'));
  onTestFinished(() => Promise.all([provider.stop(), rm(folder, { recursive: true })]).then(() => undefined));
  const [accounts, secret] = [join(folder, 'accounts'), join(folder, 'secret')];
  atoll(['user', 'add', '--file', accounts, 'bob'], 'coral & sand\n');
  await writeFile(secret, 'client secret', { mode: 0o600 });
  const openid = [{ name: 'School', issuer: provider.issuer, 'client-id': 'atoll', 'client-secret-file': secret }];
  const node = await start('--login', JSON.stringify({ accounts, openid, rooms: { enter: 'users' } }), '--lobby', '*');
  const ann = await Guest.at('Ann', { site: node.origin, room: newRoom(), look: HOST });
  await ann.click('join');
  await ann.click('log-in');
  await ann.click('log-in-at');
  await ann.click('join');
  await ann.joined();
  const link = await watchLink(ann);
  await ann.click('broadcast-switch');

  const bob = await view(link, { viewport: PHONE });
  await bob.shows('watch-status', 'Log in to watch this broadcast.');
  await inspect(bob, 'watch-login');
  await bob.page.fill('[data-testid=log-in-name]', 'bob');
  await bob.page.fill('[data-testid=log-in-password]', 'coral & sand');
  await bob.click('log-in-send');
  await watches(bob);

  const cy = await view(link);
  await cy.click('log-in-at');
  await watches(cy);
  expect(cy.page.url()).toBe(link.origin + link.pathname + link.search);
});
