import { renderToString } from 'preact-render-to-string';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Lifetime } from '../src/home/lifetime';
import { Recordings } from '../src/home/recordings';
import { Api } from '../src/rooms/api';
import { recordingsOf } from '../src/rooms/mine';
import { readRecording } from '../src/rooms/owned';
import type { Action } from '../src/ui/menu';
import { FOLDER, ID, stubBrowser, stubNode } from './fakeapi';

vi.mock('../src/ui/menu', () => ({
  Menu: ({ actions }: { actions: Action[] }) => `[${actions.map(({ name }) => name).join(' ')}]`,
}));
beforeEach(() => void stubBrowser());
afterEach(() => void vi.unstubAllGlobals());

test.each([
  ['owner', false, '[download share rename delete]'],
  ['owner', true, '[download share rename]'],
  ['co_host', false, '[download]'],
])('the %s of a recording with required %s gets %s', async (role, required, actions) => {
  stubNode(() => Response.json({ recordings: [{ id: '1', state: 'ready', role, required }] }));
  const listing = recordingsOf(new Api(FOLDER), ID);
  await listing.load();
  expect(renderToString(<Recordings name="r" title="" listing={listing} login={false} empty="" />)).toContain(actions);
});

test('the lifetimes end at the limit, and include the usual one', () => {
  const recording = readRecording({ link_seconds: 5_400, max_link_seconds: 10 * 86_400 });
  const html = renderToString(<Lifetime of={recording} seconds={5_400} onChange={() => {}} />);
  expect(html.match(/[^>]+(?=<\/option)/g)).toEqual(['1 hour', '90 minutes', '1 day', '7 days', '10 days']);
});
