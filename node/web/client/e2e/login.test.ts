import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { PHONE } from './access';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';
import { startNode } from './node';

useBrowser();
const SECRET = 'a secret of the school, long enough';
let folder: string;
let node: Awaited<ReturnType<typeof startNode>>;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'atoll-login-'));
  const [accounts, secret] = [join(folder, 'accounts'), join(folder, 'secret')];
  execFileSync(process.env['ATOLL_BIN']!, ['user', 'add', '--file', accounts, '--shown', 'Ann Reef', 'ann'], { input: 'coral & sand\n' });
  execFileSync(process.env['ATOLL_BIN']!, ['user', 'add', '--file', accounts, 'eve'], { input: 'first password\n' });
  await writeFile(secret, SECRET, { mode: 0o600 });
  node = await startNode('--login', JSON.stringify({ accounts, tokens: { issuer: 'school', 'secret-file': secret }, rooms: { enter: 'everybody' } }));
});
afterAll(async () => {
  await node.stop();
  await rm(folder, { recursive: true });
});

/** A token as a school's site writes it into links. */
function token(claims: object): string {
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const signed = `${part({ alg: 'HS256', typ: 'JWT' })}.${part({ iss: 'school', room: '*', ...claims })}`;
  return `${signed}.${createHmac('sha256', SECRET).update(signed).digest('base64url')}`;
}

test('a guest waits until the host has logged in; a token in a link identifies the user and leaves the address bar', async () => {
  const room = newRoom();
  const site = node.origin;
  const bob = await Guest.at('Bob', { site, room: `${room}?jwt=${token({ exp: 1 })}`, look: { ...LOOKS[1]!, lines: 180 } });
  await bob.page.waitForSelector('text=The login in this link has expired.');
  expect(await bob.violations()).toEqual([]);
  await bob.click('join');
  await bob.page.waitForSelector('text=Waiting for the host.');
  expect(await bob.violations()).toEqual([]);
  await bob.picture('waiting.png');

  const ann = await Guest.at('', { site, room, look: { ...LOOKS[0]!, lines: 180 } });
  await ann.click('join');
  await ann.click('log-in');
  await ann.page.keyboard.type('Ann');
  for (const [password, then] of [['coral', 'text=The username or password is incorrect.'], ['coral & sand', '[data-phase=joined]']] as const) {
    await ann.page.fill('[data-testid=log-in-password]', password);
    await ann.page.keyboard.press('Enter');
    await ann.page.waitForSelector(then);
    if (password === 'coral') expect(await ann.violations()).toEqual([]);
  }
  await bob.joined();
  await Promise.all([bob.sees('Ann Reef', LOOKS[0]!.hue), ann.sees('Bob', LOOKS[1]!.hue)]);
  await bob.page.waitForSelector(`${bob.tile('Ann Reef')} [aria-label=Moderator]`);
  await bob.click('leave');

  const link = token({ context: { user: { name: 'Dee Ray', moderator: true } } });
  const dee = await Guest.at('', { site, room: `${room}?jwt=${link}&a=1`, look: { ...LOOKS[2]!, blind: true } });
  expect(await dee.page.evaluate(() => location.href)).toBe(`${site}/${room}?a=1`);
  await dee.page.reload();
  await expect.poll(() => dee.page.locator('[data-testid=name]').inputValue()).toBe('Dee Ray');
  await dee.click('join');
  await ann.page.waitForSelector(`${ann.tile('Dee Ray')} [aria-label=Moderator]`);
  await ann.more('logged-in');
  expect(await ann.violations()).toEqual([]);
  await ann.click('log-out');
  await dee.page.waitForSelector(`${dee.tile('Ann Reef')} [aria-label=Moderator]`, { state: 'detached' });
});

test('a user changes the password and logs out everywhere; a link with the session sets no lasting login', async () => {
  const sessionOf = (guest: Guest) => guest.page.evaluate(() => localStorage.getItem('atoll.session') ?? '');
  const eve = await Guest.at('', { site: node.origin, viewport: PHONE });
  await eve.click('log-in');
  await eve.page.getByTestId('log-in-name').fill('eve');
  await eve.page.getByTestId('log-in-password').fill('first password');
  await eve.click('log-in-send');
  await eve.click('account');
  await eve.page.getByLabel('Current password').fill('first password');
  await eve.page.getByLabel('New password').fill('second password');
  await eve.click('change-password');
  await eve.page.waitForSelector('text=Your password is changed.');
  expect(await eve.violations()).toEqual([]);

  const session = await sessionOf(eve);
  const other = await Guest.at('', { site: node.origin, room: `${newRoom()}?jwt=${session}` });
  await other.click('join');
  await other.shows('leave');
  expect(await sessionOf(other)).toBe('');

  await eve.click('log-out-everywhere');
  await eve.shows('log-in');
  const answer = await fetch(`${node.origin}/api/v1/session`, { headers: { Authorization: `Bearer ${session}` } });
  expect([answer.status, await sessionOf(eve)]).toEqual([401, '']);
});
