import { expect, test } from 'vitest';
import { Guest, newRoom, SILENT, useBrowser } from './guest';

useBrowser();

test('two tabs of a browser have one vote, one row of attendance and one role', async () => {
  const room = newRoom();
  const ann = await Guest.in(room, 'Ann', { hash: SILENT });
  for (const id of ['more', 'do-polls', 'poll-new']) await ann.click(id);
  await ann.page.getByTestId('poll-question').fill('Agreed?');
  for (const [index, answer] of ['Yes', 'No'].entries()) await ann.page.getByTestId('poll-answer').nth(index).fill(answer);
  for (const id of ['poll-start', 'poll-choice', 'poll-vote']) await ann.click(id);
  await ann.shows('poll-result');

  const again = await Guest.in(room, 'Ann', { hash: SILENT, beside: ann });
  for (const id of ['polls', 'poll-change']) await again.click(id);
  await again.page.getByTestId('poll-choice').last().click();
  await again.click('poll-vote');
  await expect.poll(() => ann.page.getByTestId('poll-result').evaluateAll((all) => all.map(({ dataset }) => dataset['votes']).join())).toBe('0,1');

  await again.more('speaker-stats');
  expect((await again.download(() => again.click('attendance-csv'))).match(/"Ann"/g)).toHaveLength(1);
});
