import { afterAll, beforeAll, expect, test } from 'vitest';
import { embed, serveSite } from './embedder';
import { Guest, LOOKS, newRoom, SILENT, SOON, useBrowser } from './guest';
import { freePort, startNode } from './node';
import type { Served } from './server';

useBrowser();

let node: Awaited<ReturnType<typeof startNode>>;
let domain: string;
let named: string;
let unnamed: string;
let sites: [Served, Served];

beforeAll(async () => {
  sites = [await serveSite(), await serveSite()];
  [named, unnamed] = [sites[0].origin, sites[1].origin];
  const port = await freePort();
  domain = `localhost:${port}`;
  node = await startNode('--https', `127.0.0.1:${port}`, '--embed', `${named},${unnamed.replace('127.0.0.1', '*.localhost')}`);
});

afterAll(async () => {
  for (const site of sites) site.stop();
  await node.stop();
});

test('a named site joins, mutes, gets events and hangs up with the React SDK', async () => {
  const room = `team/${newRoom()}`;
  const configOverwrite = { prejoinConfig: { enabled: 0 }, disablePolls: 1, toolbarButtons: ['microphone', 'chat', 'hangup'], buttonsWithNotifyClick: ['chat'] };
  const ann = await embed(named, 'Ann', { domain, roomName: room, lang: 'de', configOverwrite });
  await ann.gets('participantRoleChanged', { role: 'moderator' });
  await ann.gets('videoConferenceJoined', { displayName: 'Ann', breakoutRoom: false });
  expect(ann.guest.requests.map((request) => request.url())).toContain(`https://${domain}/team/external_api.js`);

  // Nextcloud reloads the frame, and does not repeat the subject.
  await ann.frame.locator('h1:text-is("Budget")').waitFor();
  await ann.reloadFrame();
  await ann.gets('videoConferenceJoined');

  const bob = await Guest.in(room, 'Bob', { site: node.origin, hash: SILENT });
  await Promise.all([bob.sees('Ann', LOOKS[0]!.hue), bob.hears('Ann', LOOKS[0]!.tone), bob.page.waitForSelector('h1:text-is("Budget")')]);
  await ann.gets('participantJoined', { displayName: 'Bob' });
  expect([await ann.call('getNumberOfParticipants'), await ann.call('isAudioMuted')]).toEqual([2, false]);

  await ann.command('toggleAudio');
  await bob.page.waitForSelector(`${bob.tile('Ann')}[data-audio-muted]`);
  await ann.gets('audioMuteStatusChanged', { muted: true });
  expect(await ann.call('isAudioMuted')).toBe(true);
  await expect(ann.call('getLivestreamUrl')).rejects.toThrow('not supported');

  await ann.command('sendChatMessage', 'hello');
  await bob.reads('hello');
  await bob.write('hi');
  await ann.gets('incomingMessage', { nick: 'Bob', message: 'hi', privateMessage: false });

  const buttons = await ann.frame.locator('footer > div > button').all();
  expect(await Promise.all(buttons.map((button) => button.getAttribute('data-testid')))).toEqual(['mute', 'leave', 'chat']);
  expect(await ann.frame.getByTestId('leave').getAttribute('aria-label')).toBe('Verlassen');
  await ann.frame.getByTestId('chat').click();
  await ann.gets('toolbarButtonClicked', { key: 'chat', preventExecution: true });
  expect(await ann.frame.getByTestId('chat').getAttribute('aria-expanded')).toBe('false');

  await ann.command('hangup');
  await bob.page.waitForSelector(bob.tile('Ann'), { state: 'detached' });
  await ann.gets('videoConferenceLeft');
  await expect.poll(() => ann.guest.page.title(), SOON).toBe('closed');
});

test('a site that is not named cannot frame the page, and cannot command it where the browser lets it', async () => {
  const room = newRoom();
  const bob = await Guest.in(room, 'Bob', { site: node.origin, hash: SILENT });
  const { guest: blocked } = await embed(unnamed, 'Eve', { domain, roomName: room });
  await expect.poll(() => blocked.complaints, SOON).toContainEqual(expect.stringContaining('frame-ancestors'));
  expect(await blocked.page.evaluate(() => window.messages)).toEqual([]);
  await blocked.page.close();
  blocked.complaints.length = 0;

  // For browsers the wildcard stands for any number of labels. Like any link, the frame joins with microphone and camera off.
  const { guest: { page }, frame } = await embed(unnamed.replace('127.0.0.1', 'two.labels.localhost'), 'Mallory', { domain, roomName: room });
  await frame.locator('[data-phase=joined]').waitFor();
  const inner = page.frames()[1]!;
  await inner.evaluate(() => addEventListener('message', ({ data }) => data === 'last' && (document.body.dataset['received'] = '')));
  await page.evaluate(() => {
    for (const name of ['toggle-audio', 'toggle-video', 'video-hangup']) {
      frames[0]!.postMessage(JSON.stringify({ postis: true, scope: 'jitsi_meet_external_api_0', method: 'message', params: { type: 'event', data: { name, data: [] } } }), '*');
    }
    frames[0]!.postMessage('last', '*');
  });
  await inner.waitForSelector('body[data-received]');
  expect(await inner.locator(':is([data-testid=mute], [data-testid=camera])[aria-pressed=true]').count()).toBe(2);
  await bob.page.waitForSelector(`${bob.tile('Mallory')}[data-audio-muted]`);
  expect(await bob.tiles()).toBe(2);
  expect(await page.evaluate(() => window.messages.filter(({ method }) => method !== '__ready__'))).toEqual([]);
});
