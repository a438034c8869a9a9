import { expect, test } from 'vitest';
import { StreamManagement } from '../src/xmpp/management';

test('what is acknowledged is forgotten, the rest is kept in order', () => {
  const management = new StreamManagement();
  for (const stanza of ['a', 'b', 'c']) management.sent(stanza);
  management.acknowledged(2);
  expect(management.unacknowledged).toEqual(['c']);
  management.sent('d');
  management.acknowledged(2);
  expect(management.unacknowledged).toEqual(['c', 'd']);
});

test('an acknowledgement of more than was sent, of less than before, or of nonsense changes nothing', () => {
  const management = new StreamManagement();
  management.sent('a');
  management.sent('b');
  management.acknowledged(1);
  for (const h of [3, 0, NaN, -1]) management.acknowledged(h);
  expect(management.unacknowledged).toEqual(['b']);
});

test('the counter wraps at 2^32', () => {
  const management = new StreamManagement();
  management.handled = 0xffffffff;
  management.received();
  expect(management.handled).toBe(0);
});
