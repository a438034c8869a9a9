import { expect, test } from 'vitest';
import { startPair } from '../cluster';
import { Guest, useBrowser } from '../guest';
import { freePort } from '../node';

useBrowser();

const MUTED = 'config.startWithAudioMuted=true&config.startWithVideoMuted=true';

test("pages from two nodes of a region meet at the room's node", async () => {
  const metrics = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`] as const;
  const flags = ['--gather', 'on', '--metrics'];
  const nodes = await startPair([...flags, metrics[0]], [...flags, metrics[1]]);
  const homes = new Set<string>();
  for (const { origin } of nodes) {
    const config = async () => (await fetch(`${origin}/team/config.js?room=reef`)).text();
    await expect.poll(config, { timeout: 30_000 }).toContain('"home"');
    homes.add(/"home": ?"(\w+)"/.exec(await config())![1]!);
  }
  expect(homes.size).toBe(1);
  const ann = await Guest.in('team/reef', 'Ann', { site: nodes[0].origin, hash: MUTED });
  const ben = await Guest.in('team/reef', 'Ben', { site: nodes[1].origin, hash: MUTED });
  for (const { page } of [ann, ben]) {
    const sockets = () =>
      page.evaluate(() => (window as unknown as { sockets: WebSocket[] }).sockets.map(({ url }) => url).join(' '));
    await expect.poll(sockets, { timeout: 30_000 }).toContain(`/colibri-ws/${[...homes][0]}/`);
  }
  // Both have a warm path to the other node.
  const scrape = () => Promise.all(metrics.map(async (host) => (await fetch(`http://${host}/metrics`)).text()));
  await expect.poll(scrape, { timeout: 30_000 }).toContainEqual(expect.stringMatching(/^atoll_failover_armed 2$/m));
  await ann.page.close();
  await ben.page.close();
});
