import { createHmac } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { enter, inspect, PHONE } from '../access';
import { startPair } from '../cluster';
import { joinSilently } from '../crowd';
import { embed, serveSite } from '../embedder';
import { Guest, LOOKS, SILENT, useBrowser } from '../guest';
import { freePort } from '../node';

useBrowser(() => ['--autoplay-policy=document-user-activation-required']);

const SECRET = 'a secret of the company, long enough';
const ROOM = 'acme/all-hands';
const JID = 'all-hands@conference.acme.localhost';

function tokenOf(name: string): string {
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const claims = { iss: 'acme', sub: '*', room: '*', exp: Math.floor(Date.now() / 1000) + 3600 };
  const user = { id: name, name, moderator: name === 'Ann' };
  const signed = `${part({ alg: 'HS256' })}.${part({ ...claims, context: { user } })}`;
  return `${signed}.${createHmac('sha256', SECRET).update(signed).digest('base64url')}`;
}

async function watchesInTime(guest: Guest, lastStep: () => Promise<void>): Promise<void> {
  const started = performance.now();
  await lastStep();
  await guest.page.waitForFunction(() => document.querySelector<HTMLVideoElement>('.watch video')?.videoWidth);
  const time = Math.round(performance.now() - started);
  console.info(`figure: ${guest.name} watches after ${time} ms`);
  expect.soft(time).toBeLessThan(3000);
  await guest.seesIn('.watch', LOOKS[0]!.hue);
  await guest.hearsIn('.watch', LOOKS[0]!.tone);
  await guest.shows('watch-audio', 'Turn audio off');
}

test('the 501st and the 502nd person watch within 3 s, and a stranger does not', { timeout: 300_000 }, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'atoll-overflow-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'secret'), SECRET, { mode: 0o600 });
  const site = await serveSite();
  onTestFinished(() => site.stop());
  const tokens = { issuer: 'acme', 'secret-file': join(folder, 'secret') };
  const login = JSON.stringify({ tokens, rooms: { enter: 'everybody', moderate: [] } });
  const flags = ['--login', login, '--embed', site.origin, '--log', 'error'];
  const port = await freePort();
  const nodes = await startPair([...flags, '--https', `127.0.0.1:${port}`], flags);
  const [first, second] = [nodes[0].origin, nodes[1].origin];
  const look = { ...LOOKS[0]!, lines: 180 };
  const ann = await Guest.in(`${ROOM}?jwt=${tokenOf('Ann')}`, 'Ann', { site: first, look, hash: SILENT });
  // The made-up microphone needs a click too.
  await ann.click('mute');
  await ann.click('camera');
  for (let n = 1; n < 500; n++) expect(await joinSilently(nodes[n % 2]!.origin, JID)).toContain('code="110"');

  const early = await Guest.at('Eli', { site: second, room: ROOM, hash: SILENT });
  await early.click('join');
  await early.shows('waiting', 'The meeting is full.');
  await ann.picture('overflow-offer.png');
  await ann.page.click('[data-notice=overflow] [data-testid=notice-action]');
  await early.seesIn('.watch', look.hue);
  expect(await joinSilently(second, JID)).toContain('/acme/static/watch.html?room=all-hands#viewer=pass-');

  const configOverwrite = { prejoinConfig: { enabled: false }, startWithVideoMuted: true };
  const framed = await embed(site.origin, 'Fay', { domain: `localhost:${port}`, roomName: ROOM, configOverwrite });
  await framed.gets('videoConferenceJoined', { visitor: true });
  await framed.frame.getByTestId('watch-live').waitFor();
  await framed.command('hangup');
  await framed.gets('readyToClose');

  early.expected = /401/;
  await ann.more('lock');
  await enter(ann, 'lock-password', 'sesame');
  await early.shows('rejoin');
  const vera = await Guest.at('Vera', { site: second, room: `${ROOM}?jwt=${tokenOf('Vera')}`, hash: SILENT });
  vera.expected = /401/;
  await vera.click('join');
  await vera.page.getByTestId('password').fill('sesame');
  await watchesInTime(vera, () => vera.page.keyboard.press('Enter'));
  await vera.picture('overflow.png');

  await ann.click('more');
  await ann.click('do-host');
  await ann.click('lobby');
  await ann.click('panel-close');
  await vera.shows('rejoin');
  const walt = await Guest.at('Walt', { site: first, room: ROOM, look, viewport: PHONE });
  await walt.click('join');
  await ann.notice('Walt is waiting in the lobby.');
  const admit = () => ann.page.getByRole('button', { name: 'Admit', exact: true }).click();
  await watchesInTime(walt, admit);
  await inspect(walt, 'overflow-phone');

  expect(await joinSilently(second, JID)).not.toMatch(/pass-|overflow|code="110"/);
  const stranger = await Guest.at('', { site: second, room: 'acme/static/watch.html?room=all-hands' });
  stranger.expected = /401/;
  await stranger.shows('watch-status', "needs the host's current link");

  await walt.click('watch-questions');
  await walt.page.getByTestId('ask-text').fill('Why?');
  await walt.click('ask-send');
  await ann.click('more');
  await ann.click('do-questions');
  await ann.shows('pending-questions', 'Walt');
  await ann.page.getByTestId('question').getByTestId('menu').click();
  await ann.page.click('.menu:popover-open [data-testid=do-invite]');
  await walt.click('stage-accept');
  expect(await walt.page.getByTestId('name').inputValue()).toBe('Walt');
  await walt.click('join');
  await walt.click('consent-join');
  await walt.joined();
  expect(await walt.page.getByTestId('mute').getAttribute('aria-pressed')).toBe('true');
  await walt.sees('Ann', look.hue);
  await walt.page.reload();
  await walt.click('join');
  await walt.click('consent-join');
  await walt.joined();
});
