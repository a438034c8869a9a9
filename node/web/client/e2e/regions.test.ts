import { execFileSync } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';
import { Guest, useBrowser } from './guest';
import { freePort, startNode } from './node';

useBrowser();

const RULES = JSON.stringify({ rooms: [{ tenant: 'clinic', region: 'eu' }] });
const MUTED = 'config.startWithAudioMuted=true&config.startWithVideoMuted=true';

function socketHosts({ page }: Guest): Promise<string[]> {
  return page.evaluate(() => [...new Set((window as unknown as { sockets: WebSocket[] }).sockets.map(({ url }) => new URL(url).host))]);
}

test('the page takes people to the region of a bound room, or tells them why it cannot', async () => {
  const secret = execFileSync(process.env['ATOLL_BIN']!, ['secret'], { encoding: 'utf8' }).trim();
  const start = async (region: string, ...flags: string[]) => {
    const node = await startNode('--secret', secret, '--region', region, '--node-url', '{origin}', ...flags);
    onTestFinished(node.stop);
    return node;
  };
  const mesh = `127.0.0.1:${await freePort()}`;
  const us = await start('us', '--mesh', mesh);
  const visit = { site: us.origin, hash: MUTED };
  const cy = await Guest.in('clinic/ward', 'Cy', visit);
  expect(new URL(cy.page.url()).origin).toBe(us.origin);

  // The rule comes with a new node, while Cy is in the room.
  const eu = await start('eu', '--mesh', '127.0.0.1:0', '--join', mesh, '--regions', RULES);
  await cy.page.getByText('This meeting may not be held on this server.').waitFor();
  await cy.click('rejoin');
  await cy.click('join');
  await cy.joined();
  expect(await socketHosts(cy)).toEqual([new URL(eu.origin).host]);
  await cy.page.close();

  const ann = await Guest.at('Ann', { ...visit, room: 'Clinic/Ward' });
  await ann.page.getByText('This meeting is held only on servers in: eu.').waitFor();
  await ann.click('join');
  await ann.joined();
  expect([new URL(ann.page.url()).origin, await socketHosts(ann)]).toEqual([us.origin, [new URL(eu.origin).host]]);
  await ann.page.goto('about:blank');

  await eu.stop();
  await expect.poll(async () => (await fetch(`${us.origin}/clinic/config.js?room=ward`)).text(), { timeout: 30_000 }).not.toContain(eu.origin);
  const bob = await Guest.at('Bob', { ...visit, room: 'clinic/ward' });
  expect(await bob.page.textContent('[data-testid=unavailable]')).toBe(
    'This meeting is held only on servers in: eu. None of them is available now. Please try again later.',
  );
  expect(await bob.violations()).toEqual([]);
  await Guest.in('school/lesson', 'Di', visit);
});
