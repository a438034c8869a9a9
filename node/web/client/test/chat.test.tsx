import { renderToString } from 'preact-render-to-string';
import { expect, test } from 'vitest';
import type { Meeting } from '../src/meeting/meeting';
import { Chat, TooLong } from '../src/ui/chat';
import { joined } from './meeting';

const shown = (meeting: Meeting) =>
  renderToString(<Chat meeting={meeting} onClose={() => undefined} />);

test('the input accepts any length and warns when the text is too long', () => {
  expect(shown(joined()).toLowerCase()).not.toContain('maxlength');
  expect(renderToString(<TooLong text={'x'.repeat(4_012)} />)).toContain('Too long by 12 characters: send it in parts.');
  expect(renderToString(<TooLong text={'x'.repeat(4_000)} />)).not.toContain('Too long');
});

test('what cannot be sent stays in the field', () => {
  expect(joined().submit('typed while the connection was away')).toBe(false);
});

test('the recipient of a private message keeps their name after leaving', () => {
  const meeting = joined();
  const line = { from: 'aaaaaaaa', name: 'Ann', own: true, private: true, to: 'bbbbbbbb', reader: 'Bob', body: 'psst', time: new Date(0), id: '1' };
  meeting.state.addChat(line);
  expect(shown(meeting)).toContain('privately to <bdi class="name">Bob</bdi>');
});
