import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { enter, open } from '../access';
import { NODE_GONE } from '../cluster';
import { Guest, LOOKS, newRoom, useBrowser } from '../guest';
import { RELEASE, startBinary } from '../node';
import { draw, seesStrokes } from '../sketch';
import { closePoll, hasChat, hasVotes, panel, pin, seesAndHears, startPoll, STORY, vote } from '../story';

useBrowser();

test("the last release's page stays open through an upgrade, and meets today's", STORY, async () => {
  // The Makefile builds that release with today's page, so its own comes from the repository.
  const folder = await mkdtemp(join(tmpdir(), 'atoll-page-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const archive = execFileSync('git', ['archive', `${RELEASE}:node/web/client/dist`], {
    cwd: '../../..',
    maxBuffer: 1 << 26,
  });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  const node = await startBinary(resolve(`../../../bin/atoll-${RELEASE}`), ['--web', folder]);
  onTestFinished(node.stop);
  const room = newRoom();
  const visit = (index: number) => ({ site: node.origin, look: { ...LOOKS[index]!, lines: 180 } });
  const ann = await Guest.in(room, 'Ann', visit(0));
  const bob = await Guest.in(room, 'Bob', visit(1));
  ann.expected = bob.expected = NODE_GONE;
  const before = await bob.page.locator(bob.tile('Ann')).getAttribute('data-endpoint');

  await node.restart(process.env['ATOLL_BIN']);
  await bob.page.waitForSelector(`${bob.tile('Ann')}:not([data-endpoint="${before}"])`);
  const cid = await Guest.in(room, 'Cid', visit(2));
  const script = (await bob.page.getAttribute('script[type=module][src]', 'src'))!;
  expect(await readdir(join(folder, 'assets'))).toContain(basename(script));
  await bob.sees('Cid', LOOKS[2]!.hue);
  await cid.hears('Bob', LOOKS[1]!.tone);
  await bob.write('from the old page');
  await cid.reads('from the old page');
  await cid.write('from the new page');
  await bob.reads('from the new page');

  await startPoll(cid, 'Tea?', ['Yes', 'No']);
  for (const guest of [ann, bob, cid]) {
    await panel(guest, 'polls');
    await vote(guest, guest === bob ? 'No' : 'Yes');
  }
  for (const guest of [ann, bob, cid]) await hasVotes(guest, 2, 1);
  await closePoll(cid);
  await bob.page.waitForSelector('[data-testid=poll][data-closed]');

  await ann.act('Cid', 'grant');
  await cid.page.waitForSelector(`${cid.tile('Cid')} [aria-label=Moderator]`);
  await pin(cid, 'from the old page');
  await cid.click('more');
  await cid.click('do-board');
  await draw(cid, [0.2, 0.4], [0.4, 0.6]);
  await seesStrokes(cid, [0.3, 0.5]);
  await startPoll(cid, 'Lunch?', ['Soup', 'Fish'], 'poll-anonymous');
  await vote(cid, 'Fish');
  await cid.shows('poll-is-anonymous');
  await cid.write('all done');
  for (const guest of [ann, bob]) {
    await guest.shows('poll', 'Lunch?');
    await hasChat(guest, ['from the old page', 'from the new page', 'all done']);
    await panel(guest, 'polls');
    await guest.shows('poll-is-anonymous');
    await seesAndHears(guest, 'Cid', LOOKS[2]!);
    await seesStrokes(guest, [0.3, 0.5]);
    expect(await guest.tiles()).toBe(4); // with the whiteboard
  }

  await open(ann, 'breakout');
  await ann.click('breakout-add');
  await enter(ann, 'prompt-input', '1');
  await ann.click('breakout-assign');
  await bob.shows('breakout-name', 'Room 1');
  await panel(cid, 'breakout');
  await cid.page.click('[aria-label="Room 1"] [data-testid=breakout-join]');
  await cid.shows('breakout-name', 'Room 1');
  await cid.sees('Bob', LOOKS[1]!.hue);
  await ann.click('breakout-recall');
  await ann.sees('Bob', LOOKS[1]!.hue);
});
