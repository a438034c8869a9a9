import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Guest, LOOKS, SILENT, SOON, useBrowser, type Visit } from '../guest';
import { freePort, startNode } from '../node';

useBrowser();

const FFMPEG = process.env['ATOLL_WHIP_FFMPEG'] ?? '/opt/atoll-lab/ffmpeg/bin/ffmpeg';
const TITLE = 'Maths <b>7b</b>';
const PASSWORD = 'coral & sand';
const TEACHER = { ...LOOKS[0]!, lines: 180 };
const atoll = (args: string[], input = ''): string => execFileSync(process.env['ATOLL_BIN']!, args, { input, encoding: 'utf8' }).trim();

/** Three nodes. They have no names of their own, so a page stays with the node that it was opened at. */
async function startCluster(login: boolean): Promise<{ sites: string[]; restart: () => Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'atoll-stored-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const accounts = join(folder, 'accounts');
  for (const name of ['ann', 'bea']) atoll(['user', 'add', '--file', accounts, name], `${PASSWORD}\n`);
  const rules = ['--recordings', join(folder, 'recordings'), ...(login ? ['--login', JSON.stringify({ accounts, rooms: { enter: 'everybody' } })] : [])];
  const [secret, seed] = [atoll(['secret']), `127.0.0.1:${await freePort()}`];
  const nodes: Awaited<ReturnType<typeof startNode>>[] = [];
  for (const flags of [['--mesh', seed, ...rules], ['--join', seed], ['--join', seed]]) {
    // A page opens its idle socket at the standby's advertised address, and must itself come from an advertised one.
    const node = await startNode('--secret', secret, '--log', 'error', '--advertise', '127.0.0.1', '--mesh', `127.0.0.1:${await freePort()}`, ...flags);
    onTestFinished(node.stop);
    nodes.push(node);
  }
  return { sites: nodes.map(({ origin }) => origin.replace('localhost', '127.0.0.1')), restart: () => Promise.all(nodes.map((node) => node.restart())).then(() => undefined) };
}

/** Opens a link at one node, in a browser that has never been there. Chromium logs every refused request as an error. */
async function open(site: string, link: URL | null, name: string, visit: Visit = {}): Promise<Guest> {
  const hash = [link?.hash.slice(1), visit.hash].filter(Boolean).join('&');
  const guest = await Guest.at(name, { ...visit, site, room: link ? link.pathname.slice(1) + link.search : '', ...(hash ? { hash } : {}) });
  guest.expected = /^Failed to load resource/;
  return guest;
}

async function logIn(site: string, user: string): Promise<Guest> {
  const guest = await open(site, null, '');
  await guest.click('log-in');
  await guest.page.getByTestId('log-in-name').fill(user);
  await guest.page.getByTestId('log-in-password').fill(PASSWORD);
  await guest.click('log-in-send');
  await guest.shows('user', user);
  return guest;
}

function encode(url: string, key: string): void {
  const media = '-loglevel error -re -t 4 -f lavfi -i sine=1000:r=48000 -c:a libopus -ac 2 -f whip -authorization'.split(' ');
  execFileSync(FFMPEG, [...media, key, url], { stdio: 'ignore', timeout: 30_000 });
}

// Each day is a new browser. node/systest/tickets lets a real week pass, in virtual time.
test.each([
  ['a login', true],
  ['the host link', false],
])('a class with %s outlasts its meetings and its nodes', { timeout: 300_000 }, async (_, login) => {
  const { sites, restart } = await startCluster(login);
  const [first, second, third] = sites as [string, string, string];

  const planning = login ? await logIn(first, 'ann') : await open(first, null, '');
  await planning.click('create-room');
  await planning.page.getByTestId('create-title').fill(TITLE);
  await planning.click('confirm');
  const read = (id: string): Promise<string> => planning.page.getByTestId(id).inputValue();
  const [guestLink, hostLink, watchLink, whip] = (await Promise.all(['guest-link', 'host-link', 'watch-link', 'whip-link'].map(read))).map((text) => new URL(text)) as [URL, URL, URL, URL];
  const streamKey = await read('stream-key-link');
  await planning.page.close();
  const arrive = async (site: string, visit: Visit): Promise<Guest> => {
    const ann = login ? await open(site, guestLink, 'Ann', { ...visit, beside: await logIn(site, 'ann') }) : await open(site, hostLink, 'Ann', visit);
    await ann.click('join');
    await ann.joined();
    return ann;
  };
  const atHome = async (site: string): Promise<Guest> => {
    if (login) return logIn(site, 'ann');
    const ann = await open(site, hostLink, '');
    await ann.shows('join');
    await ann.page.goto(site);
    return ann;
  };

  await restart();

  const viewer = await open(third, watchLink, '');
  await viewer.shows('watch-status', 'The broadcast has not begun.');
  const ann = await arrive(second, { look: TEACHER });
  await ann.more('start-recording');
  await ann.click('confirm');
  await ann.shows('recording-mark');
  await ann.more('broadcast');
  await ann.click('broadcast-switch');
  await ann.click('broadcast-done');
  await viewer.seesIn('.watch', TEACHER.hue);
  encode(first + whip.pathname, streamKey);
  await ann.click('leave');
  await ann.page.getByTestId('do-leave').click({ timeout: 2_000 }).catch(() => undefined); // there is a menu while the encoder is listed
  await ann.click('leave-stop');
  await ann.shows('recording-place', 'My recordings');
  await Promise.all([ann, viewer].map(({ page }) => page.close()));

  const nextDay = await atHome(third);
  await expect
    .poll(async () => {
      await nextDay.page.reload();
      await nextDay.shows('recording', TITLE);
      return nextDay.page.getByTestId('recording').getAttribute('data-state');
    }, { ...SOON, interval: 1_000 })
    .toBe('ready');
  await nextDay.click('recording-play');
  await nextDay.page.waitForFunction(() => (document.querySelector('video')?.duration ?? 0) > 3);
  await nextDay.page.close();

  await restart();

  const bea = await open(first, guestLink, 'Bea', { hash: SILENT, ...(login ? { beside: await logIn(first, 'bea') } : {}) });
  await bea.click('join');
  await bea.page.getByText('Waiting for the host.').waitFor();
  const nextWeek = await arrive(third, { hash: SILENT });
  await bea.shows('lobby-waiting');
  await nextWeek.click('notice-action');
  await bea.joined();
  await bea.click('more');
  await bea.shows('do-polls');
  expect(await bea.page.locator('[data-testid=do-host], [data-testid=do-start-recording], [data-testid=do-recordings]').count()).toBe(0);
  if (login) return;

  const holders = [nextWeek, await arrive(first, { hash: SILENT }), await arrive(second, { hash: SILENT })];
  const owner = await atHome(second);
  await owner.click('room-open');
  await owner.click('replace-host');
  await owner.shows('confirm');
  const start = Date.now();
  await owner.click('confirm');
  await Promise.all(holders.map((holder) => holder.shows('ending', 'host link')));
  const took = Date.now() - start;
  console.log(`the holders of the host link were removed at all nodes after ${took} ms`);
  expect(took).toBeLessThan(2_000);
  for (const [at, holder] of holders.entries()) {
    await holder.page.goto(sites[at]! + hostLink.pathname + hostLink.hash);
    await holder.page.reload();
    await holder.click('join');
    await holder.shows('lobby-waiting');
  }
});
