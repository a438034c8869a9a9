import { expect, test } from 'vitest';
import { choose, inspect, open, openMenu, PHONE, press, tabTo } from './access';
import { Guest, newRoom, SILENT, useBrowser } from './guest';

useBrowser();

async function fill(guest: Guest, question: string, ...answers: string[]): Promise<void> {
  const { keyboard } = guest.page;
  await press(guest, 'poll-new');
  await guest.page.waitForSelector('[data-testid=poll-question]:focus');
  await keyboard.insertText(question);
  for (const [index, answer] of answers.entries()) {
    const input = `[aria-label="Answer ${index + 1}"]`;
    await (index < 2 ? tabTo(guest, input) : press(guest, 'poll-add-answer'));
    await guest.page.waitForSelector(`${input}:focus`);
    await keyboard.insertText(answer);
  }
}

const counts = (guest: Guest) => expect.poll(() => guest.page.getByTestId('poll').first().getByTestId('poll-result').evaluateAll((all) => all.map(({ dataset }) => dataset['votes']).join()), { timeout: 10_000 });

/** Runs in the page: opens the ballot and chooses the last answer in the next task, as on a slow device. @returns whether the choice lasts */
async function chooseAtOnce(): Promise<boolean> {
  document.querySelector<HTMLElement>('[data-testid=poll-change]')!.click();
  await new Promise((resolve) => setTimeout(resolve));
  const last = [...document.querySelectorAll<HTMLInputElement>('[data-testid=poll-choice]')].at(-1)!;
  last.click();
  await new Promise((resolve) => setTimeout(resolve, 200));
  return last.checked;
}

test('polls are created, answered, closed, downloaded and removed', async () => {
  const room = newRoom();
  const visit = { viewport: PHONE, hash: SILENT };
  const ann = await Guest.in(room, 'Ann', visit);
  const bob = await Guest.in(room, 'Bob', { ...visit, colorScheme: 'dark' });

  await open(ann, 'polls');
  await fill(ann, 'Where shall we dive, "today"?', '=Reef', 'Lagoon', 'Lagoon');
  await ann.page.keyboard.press('Enter');
  await ann.shows('problem', 'Two answers are the same.');
  await inspect(ann, 'poll-form');
  await press(ann, 'poll-drop-answer', '.heading:nth-of-type(3)');
  await press(ann, 'poll-start');

  await bob.shows('polls-unread', '1');
  await bob.notice('Ann started a poll.');
  await inspect(bob, 'poll-notice');
  await press(bob, 'notice-action');
  await bob.lacks('polls-unread');
  await press(bob, 'poll-choice');
  await inspect(bob, 'poll-ballot');
  await press(bob, 'poll-vote');
  await press(ann, 'poll-show-results');
  await counts(ann).toBe('1,0');

  // After a reload it is still the same voter.
  await bob.page.reload();
  await bob.click('join');
  await press(bob, 'polls');
  await bob.shows('poll-change');
  expect(await bob.page.evaluate(chooseAtOnce)).toBe(true);
  await tabTo(bob, '[data-testid=poll-choice]');
  for (const key of ['ArrowUp', 'ArrowDown']) await bob.page.keyboard.press(key);
  await press(bob, 'poll-vote');
  await counts(ann).toBe('0,1');
  expect(await bob.page.locator('.poll [data-testid=menu]').count()).toBe(0);

  await openMenu(ann, 'menu', '.poll');
  await choose(ann, 'close-poll');
  await press(ann, 'confirm');
  await bob.page.waitForSelector('[data-testid=poll][data-closed]');
  await bob.lacks('poll-change');

  await fill(bob, 'Bring what?', 'Fins', 'Mask');
  await press(bob, 'poll-multiple');
  await press(bob, 'poll-start');
  for (const position of [1, 2]) await press(ann, 'poll-choice', `label:nth-child(${position})`);
  await press(ann, 'poll-vote');
  await ann.shows('poll-result', 'Mask');
  await counts(ann).toBe('1,1');
  await inspect(ann, 'poll-results');
  expect((await ann.download(() => press(ann, 'polls-csv'))).split('\r\n')).toEqual([
    '\uFEFF"Question","Answer","Votes","Voters"',
    `"Where shall we dive, ""today""?","'=Reef",0,""`,
    '"Where shall we dive, ""today""?","Lagoon",1,"Bob"',
    '"Bring what?","Fins",1,"Ann"',
    '"Bring what?","Mask",1,"Ann"',
    '',
  ]);

  await openMenu(bob, 'menu', '.poll');
  await choose(bob, 'remove-poll');
  await press(bob, 'confirm');
  await counts(ann).toBe('0,1');
});
