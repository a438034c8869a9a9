/** The console of a cluster of 24 processes with 300 meetings. ATOLL_SHOTS names a folder for screenshots. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { on } from 'node:events';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import type { Calls, Nodes, Rooms } from '../../console/api';
import {
  flaws,
  LONG,
  MARKUP,
  newCluster,
  openConsole,
  openView,
  OVERRIDE,
  OVERRIDE_SHOWN,
  read,
  type Member,
} from '../console';
import { useBrowser, type Guest } from '../guest';
import { RELEASE } from '../node';

useBrowser();

const BIN = dirname(process.env['ATOLL_BIN']!);
const REGIONS = { 'eu-central': 6, 'eu-west': 4, 'us-east': 5, 'us-west': 3, 'ap-south': 4, 'sa-east': 2 };
const TOPICS = ['standup', 'design-review', '[sales]pipeline', 'one-to-one', '[school]maths', 'retro', 'interview'];
const ROOMS = 300;
const PATIENT = { timeout: 120_000, interval: 1000 };

const socketOf = ({ origin }: Member) => `${origin.replace('http://localhost', 'ws://127.0.0.1')}/xmpp-websocket`;

/** Puts a participant without media into a room. */
async function enter(node: Member, room: string, name: string): Promise<void> {
  const socket = new WebSocket(socketOf(node), 'xmpp');
  onTestFinished(() => socket.terminate());
  const open = '<open xmlns="urn:ietf:params:xml:ns:xmpp-framing" to="localhost" version="1.0"/>';
  const nick = `<nick xmlns="http://jabber.org/protocol/nick">${name.replaceAll('<', '&lt;')}</nick>`;
  socket.on('open', () => {
    socket.send(open);
    socket.send('<auth xmlns="urn:ietf:params:xml:ns:xmpp-sasl" mechanism="ANONYMOUS"/>');
    socket.send(open);
    socket.send('<iq xmlns="jabber:client" type="set" id="b"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"/></iq>');
  });
  socket.on('error', () => {}); // nodes are killed
  for await (const [message] of on(socket, 'message', { signal: AbortSignal.timeout(PATIENT.timeout) })) {
    if (/type="error"/.test(String(message))) throw new Error(String(message));
    const endpoint = /<jid[^>]*>(\w{8})/.exec(String(message))?.[1];
    const to = `${room}@conference.localhost/${endpoint}`;
    if (endpoint)
      socket.send(
        `<presence xmlns="jabber:client" to="${to}"><x xmlns="http://jabber.org/protocol/muc"/>${nick}</presence>`,
      );
    if (/code="110"/.test(String(message))) return;
  }
}

/** Lets a client of tools/load send audio and video. */
function send(node: Member, room: string, seconds: number): void {
  const flags = ['--url', socketOf(node), '--room', room, '--participants', '1', '--seconds', String(seconds)];
  const client = spawn(join(BIN, 'load'), ['join', ...flags], { stdio: ['ignore', 'ignore', 'inherit'] });
  onTestFinished(() => void client.kill('SIGKILL'));
}

/** Checks a view, and photographs it in both colours. */
async function review(operator: Guest, name: string, fullPage = false): Promise<void> {
  expect.soft(await flaws(operator), name).toEqual([]);
  const folder = process.env['ATOLL_SHOTS'];
  if (!folder) return;
  for (const colorScheme of ['dark', 'light'] as const) {
    await operator.page.emulateMedia({ colorScheme });
    await operator.page.screenshot({ path: join(folder, `console-${name}-${colorScheme}.png`), fullPage });
  }
}

test('the console shows 24 nodes and 300 meetings', { timeout: 900_000 }, async () => {
  vi.stubEnv('GOMAXPROCS', '1');
  const start = newCluster();
  const nodes: Member[] = [];
  const add = async (region: string, flags: string[] = [], binary?: string) => {
    // Standbys exchange 50 heartbeats a second, which 24 processes on two cores cannot keep up.
    const light = ['--handover', 'off', ...(binary ? [] : ['--shards', '1'])];
    nodes.push(await start(['--region', region, ...light, ...flags], binary));
    return nodes.at(-1)!;
  };
  const regions = Object.entries(REGIONS).flatMap(([region, count]) => Array<string>(count).fill(region));
  const take = (region: string) => regions.splice(regions.indexOf(region), 1)[0]!;
  const apiKey = randomBytes(16).toString('hex');

  const first = await add(take('eu-central'), ['--calls-retention', '7d']);
  const operator = await openConsole(first.admin);
  const { page } = operator;
  page.setDefaultTimeout(PATIENT.timeout);
  const rows = (id: string, count: number) => expect.poll(() => page.getByTestId(id).count(), PATIENT).toBe(count);
  await rows('node-row', 1);
  await review(operator, '1-node');

  const second = await add(take('us-east'), ['--max-viewers', '500', '--api-keys', apiKey]);
  const third = await add(take('ap-south'), ['--lobby', 'board-*', '--handover', 'drain']);
  await expect.poll(() => page.locator('.line-label').count(), PATIENT).toBe(3);
  await review(operator, '3-nodes', true);
  for (const node of [first, second]) send(node, 'support', 25);

  await page.goto('about:blank');
  const older = await add(take('us-west'), [], join(BIN, `atoll-${RELEASE}`));
  const doomed = await add(take('eu-west'));
  for (const region of regions) {
    await add(region);
    await sleep(1000); // the cluster's links come up before the next node takes the CPU
  }

  const awkward = [MARKUP, OVERRIDE, LONG];
  const rooms = Array.from({ length: ROOMS - 5 }, (_, i) => `${TOPICS[i % TOPICS.length]}-${i}`);
  const living = nodes.filter((node) => node !== doomed && node !== older);
  const awkwardRooms = awkward.map((name) => encodeURIComponent(name).toLowerCase());
  for (const [i, room] of [...awkwardRooms, ...rooms].entries()) {
    for (let k = 0; k <= (i % 10 === 0 ? 2 : 0); k++)
      await enter(living[(i + 5 * k) % living.length]!, room, `Guest ${k}`);
  }
  await enter(older, 'archive', 'Olga');
  for (const node of [second, third]) send(node, 'all-hands', 900);
  for (const [i, name] of awkward.entries()) await enter(living[i]!, 'all-hands', name);
  const listed = async () => (await read<Rooms>(first.admin, 'cluster/rooms')).rooms.length;
  await expect.poll(listed, PATIENT).toBe(ROOMS);
  doomed.kill();

  await page.goto(first.admin);
  await rows('node-row', 24);
  await operator.shows('problems', `dead${doomed.name}`);
  // A link is unknown if neither end has answered in time, which on two cores happens to a few of the 23 nodes.
  await expect.poll(() => page.locator('.line').count(), PATIENT).toBeGreaterThanOrEqual((23 * 22 - 5 * 4) / 2);
  await page.locator('.line.media').first().waitFor({ state: 'attached' });
  await review(operator, '24-nodes', true);
  await page.locator('.map a', { hasText: second.name }).press('Enter');
  await expect.poll(() => page.locator('.box text', { hasText: 'lost' }).count(), PATIENT).toBe(22);
  await review(operator, '24-nodes-one-chosen');

  await openView(operator, 'Meetings');
  await rows('meeting', ROOMS);
  for (const name of [MARKUP, OVERRIDE_SHOWN, LONG]) await operator.shows('meeting', name);
  await operator.shows('absences', doomed.name);
  await review(operator, 'meetings');

  const far = page.getByRole('link', { name: 'retro-250', exact: true });
  await far.focus();
  const place = async () => [await far.boundingBox(), await far.evaluate((link) => link === document.activeElement)];
  const [before, age] = [await place(), await page.getByTestId('as-of').innerText()];
  await expect.poll(() => page.getByTestId('as-of').innerText(), PATIENT).not.toBe(age);
  expect(await place()).toEqual(before);
  await far.press('Enter');
  await operator.shows('participant', 'Guest 0');
  await page.goBack();
  await expect.poll(() => far.boundingBox()).toEqual(before[0]);

  await page.getByRole('searchbox').fill('school/MATHS-29');
  await rows('meeting', rooms.filter((room) => room.startsWith('[school]maths-29')).length);
  await page.getByRole('searchbox').fill(older.name);
  await page.reload();
  await rows('meeting', 1);
  await page.getByRole('link', { name: 'archive' }).click();
  await operator.shows('participant', older.name);

  await page.goto(`${first.admin}/console/#/meeting?room=all-hands@conference.localhost`);
  for (const name of [MARKUP, OVERRIDE_SHOWN, 'www']) await operator.shows('participant', name);
  await rows('stream', 4);
  await operator.shows('route', new RegExp(`${second.name} → .*${third.name}`));
  await review(operator, 'meeting', true);
  await page.getByRole('link', { name: 'camera' }).first().click();
  await page.getByRole('heading', { name: 'The camera of' }).waitFor();
  await review(operator, 'meeting-one-stream');

  await openView(operator, 'Settings');
  for (const text of [
    /max-viewers.*500/,
    /lobby.*board-\* own access rule/,
    /handover.*drain/,
    /api-keys-file.*stored:/,
  ])
    await operator.shows('setting', text);
  expect(await page.content()).not.toContain(apiKey);
  await review(operator, 'settings');

  await openView(operator, 'Doctor');
  await page.getByRole('button', { name: 'Run the checks' }).click();
  await operator.shows('finding', third.name);
  await review(operator, 'doctor', true);

  await openView(operator, 'Past calls');
  await operator.shows('call', 'support');
  await page.getByTestId('call').filter({ hasText: 'support' }).getByRole('link').first().click();
  await rows('chart', 4);
  await review(operator, 'call', true);
  for (const room of [...awkwardRooms, ...rooms.slice(0, 12)]) {
    const body = new URLSearchParams({ room: `${room}@conference.localhost` });
    expect((await fetch(`${first.admin}/api/v1/cluster/rooms/end`, { method: 'POST', body })).status).toBe(200);
  }
  await expect
    .poll(async () => (await read<Calls>(first.admin, 'calls')).calls.length, PATIENT)
    .toBeGreaterThanOrEqual(21);
  await openView(operator, 'Past calls');
  for (const name of [MARKUP, OVERRIDE_SHOWN, LONG]) await operator.shows('call', name);
  await review(operator, 'calls');

  // Loopback has no distance, loss or overload, and a drain lasts only moments. These are written into the nodes' real answer.
  const [full, draining, lossy, cut] = nodes.slice(7).map(({ name }) => name);
  await page.route('**/cluster/nodes', async (route) => {
    const answer = await read<Nodes>(first.admin, 'cluster/nodes');
    const longitude = (name: string) =>
      Object.keys(REGIONS).indexOf(answer.nodes.find((n) => n.member.name === name)!.member.region);
    for (const node of answer.nodes) {
      const { name } = node.member;
      if (name === full) node.load = 1;
      node.member.drain = name === draining;
      for (const link of node.report?.links ?? []) {
        link.rtt_ms += 38 * Math.abs(longitude(name) - longitude(link.to));
        if (name === second.name && link.to === lossy) link.loss = 0.12;
        if (name === third.name && link.to === cut) link.up = false;
      }
    }
    await route.fulfill({ json: answer });
  });
  await openView(operator, 'Nodes');
  for (const text of [`overloaded${full}`, `draining${draining}`, /lossy link.*12\s%/, 'link down'])
    await operator.shows('problems', text);
  await review(operator, '24-nodes-planted', true);
  await page.setViewportSize({ width: 800, height: 900 });
  await review(operator, '24-nodes-narrow');
});
