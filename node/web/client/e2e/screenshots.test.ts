import { test } from 'vitest';
import { Guest, LOOKS, newRoom, useBrowser } from './guest';

useBrowser();

/** The screenshots of the README. Their contents are tested elsewhere. */
test.runIf(process.env['ATOLL_SHOTS'])('screenshots of the page', async () => {
  const room = newRoom();
  const [one, two, three] = LOOKS.map((look) => ({ ...look, lines: 720 }));
  const subject = 'config.subject="Reef survey"';
  const ann = await Guest.at('Ann', { room, hash: subject, look: one! });
  await ann.page.waitForSelector('.frame video:not([hidden])');
  await ann.page.waitForFunction(() => Number(document.querySelector('[data-testid=level]')?.ariaValueNow) > 30);
  await ann.picture('prejoin.png');
  await ann.click('join');
  await ann.joined();

  const bob = await Guest.in(room, 'Bob Ray', { look: two! });
  const cid = await Guest.in(room, 'Cid', { look: three!, viewport: { width: 360, height: 640 } });
  await Promise.all([ann.sees('Bob Ray', two!.hue), ann.sees('Cid', three!.hue), cid.sees('Ann', one!.hue), cid.sees('Bob Ray', two!.hue)]);
  await cid.click('mute');
  await ann.click('mute');
  await cid.page.waitForSelector(`${cid.tile('Bob Ray')}[data-speaking]`);
  await cid.sharp();
  await cid.picture('phone.png');

  await bob.write('Shall we begin? https://example.org/agenda');
  await ann.write('Yes, please. The figures of the third week are in.');
  await bob.write('The north side looks much better.');
  await ann.reads('The north side looks much better.');
  await ann.sharp();
  await cid.click('hand');
  await ann.page.waitForSelector(`${ann.tile('Cid')} .hand`);
  await bob.click('react');
  await bob.click('do-love');
  await ann.page.waitForSelector(`${ann.tile('Bob Ray')} [data-reaction]`);
  await ann.page.waitForTimeout(700);
  await ann.picture('meeting.png');

  await ann.click('chat');
  await ann.act('Bob Ray', 'pin');
  await ann.page.waitForSelector(`${ann.tile('Bob Ray')}.large`);
  await ann.sharp();
  await ann.picture('speaker.png');
});
