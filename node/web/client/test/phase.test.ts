import { expect, test, vi } from 'vitest';
import { nextPhase, type Phase, type PhaseEvent } from '../src/state/phase';
import { NO_REASON } from '../src/xmpp/reason';
import { dismiss, entered, ROOM, stream, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

const EVENTS: PhaseEvent[] = [
  'join',
  'enter',
  'wait',
  'knock',
  'ask-password',
  'ask-consent',
  'admit',
  'reset',
  'leave',
  'end',
  'watch',
];
const TABLE: Record<Phase, string> = {
  ready: '   joining  -       -       -     -        -       -      -     left ended -',
  joining: ' -        -       waiting lobby password consent joined ready left ended watching',
  waiting: ' -        joining -       lobby password consent joined ready left ended watching',
  lobby: '   -        joining waiting -     password consent joined ready left ended watching',
  password: '-        joining waiting lobby -        consent joined ready left ended watching',
  consent: ' -        joining waiting lobby password -       joined ready left ended watching',
  joined: '  -        joining waiting lobby password consent -      ready left ended watching',
  watching: '-        joining waiting lobby password consent joined ready left ended -',
  left: '    -        -       -       -     -        -       -      -     -    -     -',
  ended: '   -        -       -       -     -        -       -      -     -    -     -',
};

test.each(Object.entries(TABLE))('the transitions from %s', (phase, row) => {
  const next = EVENTS.map((event) => nextPhase(phase as Phase, event));
  expect(next.map((one) => (one === phase ? '-' : one))).toEqual(row.trim().split(/ +/));
});

test('a stream that ends while the user leaves does not change the last screen', async () => {
  const meeting = await entered();
  void meeting.leave();
  stream().events.lost('conflict', NO_REASON);
  expect(meeting.state.phase.value).toBe('left');
});

test('leaving does not hide why the meeting has ended', async () => {
  const meeting = await entered();
  dismiss(ROOM, '<status code="307"/>');
  await meeting.leave();
  expect(meeting.state.phase.value).toBe('ended');
});
