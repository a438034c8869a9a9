/** Debian's XMPP clients at one node chat with the page at another. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Guest, newRoom, SILENT, SOON, useBrowser } from '../guest';
import { freePort, startNode } from '../node';

useBrowser();

const PASSWORD = 'correct horse battery';

/** Starts two nodes that have the account "bot". Returns the site of the first and the XMPP port of the second. */
async function startCluster(): Promise<{ site: string; port: number }> {
  const binary = process.env['ATOLL_BIN']!;
  const folder = await mkdtemp(join(tmpdir(), 'atoll-xmpp-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const login = JSON.stringify({ accounts: join(folder, 'accounts'), rooms: { open: 'everybody', moderate: 'everybody' } });
  execFileSync(binary, ['user', 'add', 'bot', '--file', join(folder, 'accounts')], { input: `${PASSWORD}\n`, env: {} });
  const secret = execFileSync(binary, ['secret'], { encoding: 'utf8' }).trim();
  const start = async (...flags: string[]) => {
    const node = await startNode('--secret', secret, '--node-url', '{origin}', ...flags);
    onTestFinished(node.stop);
    return node;
  };
  const [mesh, port] = [`127.0.0.1:${await freePort()}`, await freePort()];
  const first = await start('--mesh', mesh, '--login', login);
  await start('--mesh', '127.0.0.1:0', '--join', mesh, '--login', login, '--xmpp', `127.0.0.1:${port}`);
  return { site: first.origin, port };
}

/** Runs a program until the test ends, and returns a function that waits for a text in its output. */
function run(program: string, args: string[]): (text: string) => Promise<void> {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill());
  let output = '';
  child.stdout.on('data', (data) => (output += String(data)));
  return (text) => expect.poll(() => output, SOON).toContain(text);
}

test('slixmpp and go-sendxmpp chat with the page across two nodes', async () => {
  const { site, port } = await startCluster();
  const room = newRoom();
  const address = `${room}@conference.localhost`;
  const ann = await Guest.in(room, 'Ann Müller', { site, hash: SILENT });
  expect(new URL(ann.page.url()).origin).toBe(site);
  await ann.write('before the bot');

  const printed = run('/usr/bin/python3', [join(import.meta.dirname, 'xmpp-bot.py'), String(port), 'bot@localhost', PASSWORD, address, 'Echo bot']);
  await printed('joined');
  await printed('available Ann Müller');
  await printed('groupchat Ann Müller: before the bot');
  await ann.page.locator('.tile', { hasText: 'Echo bot' }).waitFor();
  await ann.write('echo <b>grüße</b> & more');
  await ann.reads('<b>grüße</b> & more');

  await ann.act('Echo bot', 'write');
  await ann.write('echo between us');
  await printed('chat Ann Müller: echo between us');
  await ann.page.locator('[data-private] [data-testid=chat-body]', { hasText: /^between us$/ }).waitFor();
  await ann.page.selectOption('[data-testid=chat-to]', '');

  const account = ['-n', '-j', `127.0.0.1:${port}`, '-u', 'bot@localhost', '-p', PASSWORD, '-c'];
  execFileSync('go-sendxmpp', [...account, '-a', 'Cron', address], { input: 'backup done' });
  await ann.reads('backup done');
  await printed('groupchat Cron: backup done');
  const heard = run('go-sendxmpp', [...account, '-a', 'Listener', '-l', address]);
  await ann.page.locator('.tile', { hasText: 'Listener' }).waitFor();
  await ann.write('to the listener');
  await heard('/Ann Müller: to the listener');

  expect(() => execFileSync('go-sendxmpp', [...account.with(6, 'wrong'), address], { input: 'intruder', stdio: 'pipe' })).toThrow('auth failure');
  expect(ann.complaints).toEqual([]);
});
