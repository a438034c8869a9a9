import { renderToString } from 'preact-render-to-string';
import { expect, test, vi } from 'vitest';
import type { Meeting } from '../src/meeting/meeting';
import { linkBase, roomInUrl, roomNode, roomOfPath } from '../src/settings/address';
import { BroadcastDialog } from '../src/ui/broadcast';
import { More } from '../src/ui/more';
import { Consent, RecordingMarks } from '../src/ui/recording';
import { admit, asked, entered, info, load, ME, notices, online, presence, reconnect, reject, ROOM, tell, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

function status(value: string, more = 'session_id="broadcast-1" broadcast="true"'): void {
  presence(`${ROOM}/focus`, '<item role="moderator"/>', '', `<jibri-recording-status xmlns="http://jitsi.org/protocol/jibri" status="${value}" recording_mode="stream" initiator="${ROOM}/${ME}" ${more}/>`);
}

const marks = ({ modules }: Meeting): string[] => [...renderToString(<RecordingMarks modules={modules} />).matchAll(/aria-label="([^"]*)"/g)].map(([, label]) => label!);

test('everybody is told of a broadcast and its audience, apart from a live stream', async () => {
  const meeting = await entered();
  await info('');
  status('on');
  tell('broadcast', { on: true, viewers: 1200 });
  tell('broadcast', { on: true, viewers: 5 }, `${ROOM}/bbbbbbbb`);
  expect(notices(meeting)).toEqual(['Ann started broadcasting the meeting to viewers.']);
  status('on', 'session_id="rtmp"');
  expect(marks(meeting)).toEqual(['This meeting is being streamed live.', 'This meeting is being broadcast to viewers. Viewers: 1200']);
  status('off');
  expect(marks(meeting)).toEqual(['This meeting is being streamed live.']);
  expect(notices(meeting)).toContain('Ann stopped the broadcast.');
});

test('a broadcast that has ended while the page was away loses its mark', async () => {
  const meeting = await entered();
  status('on');
  await info('');
  await reconnect();
  admit();
  expect(marks(meeting)).toHaveLength(1);
  await info('');
  expect([marks(meeting), notices(meeting).at(-1)]).toEqual([[], 'The broadcast has ended.']);
});

test('a joiner is asked first', async () => {
  const meeting = load();
  await online();
  reject(ROOM, 'not-acceptable', '<recorded xmlns="urn:atoll:recording" file="false" stream="false" broadcast="true"/>');
  expect(renderToString(<Consent meeting={meeting} title="Reef" />)).toContain('>This meeting is being broadcast to viewers. If you join');
});

test('only a moderator has the dialog, and the count does not take its keys away', async () => {
  const meeting = await entered();
  const offered = (): boolean => renderToString(<More meeting={meeting} measured="" />).includes('do-broadcast');
  expect(offered()).toBe(false);
  admit('moderator');
  expect(offered()).toBe(true);
  void meeting.modules.broadcast.request('start');
  expect(asked('urn:atoll:broadcast')).toEqual([expect.stringMatching(/to="broadcast.meet.example".*action="start"/)]);
  tell('broadcast', { on: true, viewers: 0, streamKey: 'SSS', viewerKey: 'VVV' });
  tell('broadcast', { on: true, viewers: 3 });
  const values = [...renderToString(<BroadcastDialog meeting={meeting} onClose={() => undefined} />).matchAll(/value="([^"]*)"/g)].map(([, value]) => value);
  expect(values).toEqual(['https://meet.example/static/watch.html?room=reef#viewer=VVV', 'https://meet.example/whip/reef', 'SSS']);
});

test("links name the cluster and keep the tenant and the room's name", () => {
  const folder = new URL('https://n1.meet.example/team/');
  expect(linkBase(folder, { inviteUrl: 'https://meet.example', tenant: true })).toBe('https://meet.example/team/');
  expect(linkBase(folder, { inviteUrl: '', tenant: true })).toBe(folder.href);
  const node = roomNode('Q&A (Café)!');
  expect(roomOfPath(roomInUrl(node))).toBe(node);
});
