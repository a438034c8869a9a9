import { afterAll, beforeAll, expect, test } from 'vitest';
import { inspect, PHONE } from '../access';
import { Guest, newKey, newRoom, SILENT, SOON, useBrowser } from '../guest';
import { freePort, startNode, type Node } from '../node';

useBrowser();

const TELEPHONE = {
  numbers: { CH: '+41 44 000 00 00', DE: '+49 30 1234567' },
  trunks: [{ name: 'pbx', networks: ['127.0.0.1'] }],
};

let node: Node;
beforeAll(async () => {
  const sip = ['--telephone', JSON.stringify(TELEPHONE), '--sip', `127.0.0.1:${await freePort()}`];
  // Nothing listens at the advertised port, as behind a firewall that drops UDP.
  node = await startNode(...sip, '--advertise', `127.0.0.1:${await freePort()}`);
});
afterAll(() => node.stop());

const shown = ({ page }: Guest): Promise<string> => page.getByTestId('dial-in-link').first().inputValue();

test('the page of a stored room, its calendar file and its meeting have one PIN', async () => {
  const host = await Guest.at('', { site: node.origin, room: '', viewport: PHONE });
  await host.click('create-room');
  await host.page.getByTestId('create-title').fill('Maths');
  await host.click('confirm');
  const line = await shown(host);
  expect(line).toMatch(/^\+41 44 000 00 00, PIN \d{3} \d{3} \d{4}#$/);
  await inspect(host, 'dial-in-room');
  const pin = line.replace(/.*PIN| /g, '');
  await host.click('calendar');
  expect((await host.download(() => host.click('confirm'))).replaceAll('\r\n ', '')).toContain(`PIN: ${pin}`);

  const link = new URL(await host.page.getByTestId('host-link').inputValue());
  const hash = `${link.hash.slice(1)}&${SILENT}`;
  const ann = await Guest.in(link.pathname.slice(1), 'Ann', {
    site: node.origin,
    hash,
    viewport: PHONE,
    options: { locale: 'de' },
  });
  expect(await shown(ann)).toBe(line.replace(TELEPHONE.numbers.CH, TELEPHONE.numbers.DE));
  await ann.page.getByTestId('dial-in-country').selectOption({ index: 0 });
  await expect.poll(() => shown(ann), SOON).toBe(line);
  await inspect(ann, 'dial-in-invite');
});

test('a browser whose media cannot connect is offered a call', { timeout: 120_000 }, async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { site: node.origin, hash: SILENT, viewport: PHONE });
  const pin = (await shown(ann)).replace(/.*PIN| |#/g, '');
  await Guest.in(room, 'Bob', { site: node.origin, hash: SILENT });
  const call = ann.page.getByTestId('call-instead').getByRole('link');
  expect(await call.getAttribute('href', { timeout: 60_000 })).toBe(`tel:+41440000000,,${pin}%23`);
  await inspect(ann, 'dial-in-instead');
});

test('an encrypted meeting offers no number', async () => {
  const ann = await Guest.in(newRoom(), 'Ann', { site: node.origin, hash: `${SILENT}&${newKey()}` });
  await ann.shows('invite-link');
  await ann.page.waitForLoadState('networkidle');
  expect(ann.requests.filter((request) => request.url().includes('/dial-in/'))).toEqual([]);
  expect(await ann.page.getByTestId('dial-in-link').count()).toBe(0);
});
