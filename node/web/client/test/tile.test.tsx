import { renderToString } from 'preact-render-to-string';
import { expect, test } from 'vitest';
import { readPresence } from '../src/xmpp/muc';
import { initials } from '../src/ui/avatar';
import { Tile } from '../src/ui/tile';
import { parseXml } from './xml';

const place = { left: 0, top: 0, width: 320, height: 180 };
const caption = (tile: string) => tile.slice(tile.indexOf('class="caption"'));

test('the mark of the own tile is no part of a name, so that no name can imitate it', () => {
  const own = renderToString(<Tile place={place} endpoint="aa" name="Anna" video={null} local />);
  const other = renderToString(<Tile place={place} endpoint="bb" name="Anna (you)" video={null} />);
  expect(caption(own)).toContain('<bdi class="name">Anna</bdi> <span class="mark">you</span>');
  expect(caption(other)).toContain('<bdi class="name">Anna (you)</bdi></div>');
});

test('characters that turn letters are taken out of names', () => {
  const presence = '<presence xmlns="jabber:client" from="r@c.example/bb"><nick xmlns="http://jabber.org/protocol/nick">\u202Eann\u2069A</nick></presence>';
  expect(readPresence(parseXml(presence)).displayName).toBe('annA');
});

test('a tile shows initials until its first frame arrives', () => {
  const tile = (video: MediaStreamTrack | null) => renderToString(<Tile place={place} endpoint="aa" name="Bob Ray" video={video} />);
  expect(tile(null)).toContain('>BR</div>');
  expect(tile({} as MediaStreamTrack)).toContain('>BR</div>');
});

test('suspended video is replaced by initials and a label', () => {
  const tile = renderToString(<Tile place={place} endpoint="aa" name="Bob Ray" video={{} as MediaStreamTrack} suspended />);
  expect(tile).toContain('>BR</div>');
  expect(tile).toMatch(/<video[^>]* hidden/);
  expect(caption(tile)).toContain('Video paused');
});

test('a weak connection is marked and announced once, until the connection is lost', () => {
  expect(caption(renderToString(<Tile place={place} endpoint="aa" name="Bob" video={null} weak />))).toContain('Weak connection');
  expect(caption(renderToString(<Tile place={place} endpoint="aa" name="Bob" video={null} weak lost />))).not.toContain('Weak connection');
});

test.each([
  ['Ann Ray (7b)', 'AR'],
  ['[Guest] ann', 'A'],
  ['"Bob" de Vries', 'BV'],
  ['Cid - ', 'C'],
  ['(7b)', '7'],
  ['王小明', '王'],
  ['🐙', '🐙'],
  [' ', '?'],
])('the initials of %s are %s', (name, want) => expect(initials(name)).toBe(want));
