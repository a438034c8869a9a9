import { afterEach, expect, test, vi } from 'vitest';
import { follow, onStage, type Followed } from '../src/meeting/stage';
import { joined } from './meeting';

afterEach(() => void vi.useRealTimers());

/** Who is followed after each time that somebody begins to speak, and since when. */
function followed(cameras: readonly string[], ...spoken: [speaker: string, now: number][]): [string, number][] {
  let now: Followed = { source: '', since: 0 };
  return spoken.map(([speaker, at]) => {
    now = follow(now, speaker, cameras, at);
    return [now.source, now.since];
  });
}

test('the dominant speaker is followed, no sooner than two seconds after the last change', () => {
  expect(followed(['bob', 'cid'], ['cid', 5000], ['bob', 6000], ['bob', 6999], ['bob', 7000], ['cid', 7001], ['bob', 9100])).toEqual([
    ['cid', 5000],
    ['cid', 5000],
    ['cid', 5000],
    ['bob', 7000],
    ['bob', 7000],
    ['bob', 7000],
  ]);
});

test('our own camera and silence are not followed; a speaker who leaves is replaced at once', () => {
  expect(followed(['bob', 'cid'], ['', 0], ['own', 5000], ['cid', 5000], ['', 9000])).toEqual([['bob', 0], ['bob', 0], ['cid', 5000], ['cid', 5000]]);
  expect(follow({ source: 'gone', since: 900 }, 'cid', ['bob', 'cid'], 1000)).toEqual({ source: 'cid', since: 1000 });
  expect(follow({ source: 'gone', since: 900 }, 'gone', [], 1000)).toEqual({ source: '', since: 1000 });
});

test('large is what is pinned, else a screen, else the speaker', () => {
  const large = (choice: object, screens: string[] = []) =>
    onStage({ speakerView: true, pinned: [], among: [], ...choice }, ['bob', 'cid'], screens, 'bob');
  expect(large({ pinned: ['cid'] }, ['screen'])).toEqual(['cid']);
  expect(large({ pinned: ['screen', 'gone', 'cid'] }, ['screen'])).toEqual(['screen', 'cid']);
  expect(large({ pinned: ['gone'] }, ['one', 'two'])).toEqual(['two']);
  expect(large({ among: ['one'] }, ['one'])).toEqual(['bob']);
  expect(large({ speakerView: false })).toEqual([]);
  expect(large({ speakerView: false, pinned: ['cid'] })).toEqual(['cid']);
  expect(large({ speakerView: false }, ['one', 'two'])).toEqual(['one', 'two']);
  expect(large({ speakerView: false, among: ['one'] }, ['one', 'two'])).toEqual(['two']);
});

test('the next speaker is large when the two seconds are over', () => {
  vi.useFakeTimers();
  const { state, stage } = joined({ name: 'Bob' }, { name: 'Cid' });
  stage.toggle();
  vi.advanceTimersByTime(5000);
  state.dominant.value = 'bbbbbbb1';
  expect(stage.large.value).toEqual(['bbbbbbb1-v0']);
  state.dominant.value = 'bbbbbbb0';
  vi.advanceTimersByTime(1900);
  expect(stage.large.value).toEqual(['bbbbbbb1-v0']);
  vi.advanceTimersByTime(200);
  expect(stage.large.value).toEqual(['bbbbbbb0-v0']);
  expect(vi.getTimerCount()).toBe(0);
});

test('a pinned participant who leaves is unpinned, but not while we reconnect', () => {
  const { state, stage, gallery } = joined({ name: 'Bob' }, { name: 'Cid' });
  gallery.pinAt(2);
  gallery.pinAt(3);
  expect(stage.large.value).toEqual(['bbbbbbb1-v0']);
  const everybody = state.participants.value;
  state.reconnecting.value = true;
  state.participants.value = [];
  expect(stage.large.value).toEqual([]);
  state.participants.value = everybody;
  state.reconnecting.value = false;
  expect(stage.large.value).toEqual(['bbbbbbb1-v0']);
  state.removeParticipant('bbbbbbb1');
  state.participants.value = everybody;
  expect([stage.pinned.value, stage.large.value]).toEqual([[], []]);
});

test('the tiles are back with one press, screens among them until the next is shared', () => {
  const { state, stage } = joined({ name: 'Bob', sharing: true }, { name: 'Cid' });
  const [bob, cid] = state.participants.value;
  expect([stage.on.value, stage.large.value]).toEqual([true, ['bbbbbbb0-v1']]);
  stage.toggle();
  expect([stage.on.value, stage.large.value]).toEqual([false, []]);
  state.setParticipant({ ...cid!, sharing: true });
  expect(stage.large.value).toEqual(['bbbbbbb1-v1']);
  state.setParticipant({ ...cid!, sharing: false });
  expect(stage.large.value).toEqual([]);
  state.setParticipant({ ...bob!, sharing: false });
  state.setParticipant({ ...bob!, sharing: true });
  expect(stage.large.value).toEqual(['bbbbbbb0-v1']);
  stage.pin('bbbbbbb1-v0');
  stage.toggle();
  expect([stage.pinned.value, stage.large.value]).toEqual([[], []]);
});

test('up to four videos are pinned at once, and a fifth replaces the oldest', () => {
  const { stage, gallery } = joined({}, {}, {}, {}, {});
  for (const position of [1, 2, 3, 4, 5, 3]) gallery.pinAt(position);
  expect(stage.large.value).toEqual(['bbbbbbb1-v0', 'bbbbbbb3-v0', 'bbbbbbb4-v0']);
});
