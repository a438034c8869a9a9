import { renderToString } from 'preact-render-to-string';
import { expect, test, vi } from 'vitest';
import type { Meeting } from '../src/meeting/meeting';
import { Tiles } from '../src/ui/tiles';
import { joined } from './meeting';

const shown = (meeting: Meeting) => renderToString(<Tiles meeting={meeting} />);

test('a lone participant sees the meeting link, without personal parameters', () => {
  expect(shown(joined())).toContain('value="https://meet.example/team/Reef%20survey"');
  expect(shown(joined({ name: 'Bob' }))).not.toContain('invite');
  const meeting = joined();
  meeting.state.reconnecting.value = true;
  expect(shown(meeting)).not.toContain('invite');
});

test('raised hands are numbered in the order in which they went up', () => {
  const meeting = joined({ name: 'Bob', hand: 3_000 }, { name: 'Cid' }, { name: 'Dee', hand: 1_000 });
  meeting.state.hand.value = 2_000;
  const tiles = shown(meeting).split('class="tile placed"').slice(1);
  expect(tiles.map((tile) => /Hand raised, number (\d)/.exec(tile)?.[1])).toEqual(['3', undefined, '1', '2']);
});

test('at the address of one node, the link names the cluster', () => {
  const meeting = joined();
  vi.stubGlobal('location', new URL('https://n1.meet.example/team/reef'));
  vi.stubGlobal('document', { querySelector: () => ({ src: 'https://n1.meet.example/team/config.js' }) });
  Object.assign(meeting.config, { inviteUrl: 'https://meet.example/', tenant: true });
  expect(shown(meeting)).toContain('value="https://meet.example/team/reef"');
});
