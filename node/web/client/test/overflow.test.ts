import { expect, test, vi } from 'vitest';
import { reportEvents } from '../src/embed/events';
import { admit, asked, entered, load, notices, online, presence, reject, ROOM, sent, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

function overflow(attributes: string): void {
  const code = '<error-code xmlns="urn:atoll:error" code="room_full"/>';
  reject(ROOM, 'service-unavailable', `<overflow xmlns="urn:atoll:broadcast" ${attributes}/>${code}`);
}

test('who finds no place asks again until there is a broadcast', async () => {
  const { state, local } = load();
  const stopDevices = vi.spyOn(local, 'stop');
  await online();
  overflow('');
  expect(state.phase.value).toBe('waiting');
  sent();
  await vi.advanceTimersByTimeAsync(6000);
  expect(sent()).toHaveLength(1);
  overflow('pass="p"');
  await vi.advanceTimersByTimeAsync(60_000);
  expect([state.phase.value, state.pass.value, sent()]).toEqual(['watching', 'p', []]);
  expect(stopDevices).toHaveBeenCalled();
});

test('an embedding site sees a visitor, who does not leave on the way to the stage', async () => {
  const meeting = load();
  const emit = vi.fn<(name: string, fields?: object) => void>();
  reportEvents(meeting, emit);
  await online();
  overflow('pass="p"');
  expect(emit).toHaveBeenCalledWith('video-conference-joined', expect.objectContaining({ visitor: true }));
  meeting.state.advance('reset');
  meeting.join('Ann');
  await online();
  admit();
  expect(meeting.state.phase.value).toBe('joined');
  expect(emit.mock.calls.map(([name]) => name)).not.toContain('video-conference-left');
});

test('a moderator is offered a broadcast at 450 and at 500', async () => {
  const meeting = await entered();
  const { participants, moderator } = meeting.state;
  presence(`${ROOM}/bbbbbbbb`, '<item role="participant"/>');
  const isOfferedAt = (size: number): boolean => {
    participants.value = Array.from({ length: size - 1 }, (_, id) => ({ ...participants.value[0]!, id: `${id}` }));
    return notices(meeting).some((text) => text.includes('takes 500 people'));
  };
  expect([450, 2].map(isOfferedAt)).toEqual([false, false]);
  moderator.value = true;
  expect([449, 450].map(isOfferedAt)).toEqual([false, true]);
  meeting.notices.dismiss('overflow');
  expect([449, 450, 500].map(isOfferedAt)).toEqual([false, false, true]);
  meeting.notices.shown.value.at(-1)!.action!.run();
  expect(asked('action="start"')).toHaveLength(1);
});
