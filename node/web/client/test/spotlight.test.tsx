import { renderToString } from 'preact-render-to-string';
import { expect, test, vi } from 'vitest';
import type { Meeting } from '../src/meeting/meeting';
import { BroadcastDialog } from '../src/ui/broadcast';
import { Confirmation } from '../src/ui/confirm';
import { recordingActions } from '../src/ui/recording';
import { StreamPrompt } from '../src/ui/streamprompt';
import { spotlighting } from '../src/ui/spotlightaction';
import { Tiles } from '../src/ui/tiles';
import { admit, asked, entered, info, ME, notices, presence, ROOM, tell, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

function arrive(id: string, name: string, host: string, type = ''): void {
  const sources = JSON.stringify({ [`${id}-v0`]: { muted: false, videoType: 'camera' } });
  presence(`${ROOM}/${id}`, `<item role="participant" jid="x@${host}/r"/>`, type, `<nick xmlns="http://jabber.org/protocol/nick">${name}</nick><SourceInfo>${sources}</SourceInfo>`);
}

function status(mode: string, value: string): void {
  presence(`${ROOM}/focus`, '<item role="moderator"/>', '', `<jibri-recording-status xmlns="http://jitsi.org/protocol/jibri" status="${value}" recording_mode="${mode}" session_id="${mode}"/>`);
}

const requests = (): string[] => asked('room_metadata').map((iq) => iq.replaceAll('&quot;', '"'));
const marked = (meeting: Meeting): string[] =>
  renderToString(<Tiles meeting={meeting} />).split('class="tile placed').filter((tile) => tile.includes('Chosen for viewers')).map((tile) => /data-endpoint="(\w+)"/.exec(tile)![1]!);
const options = (meeting: Meeting): string[] =>
  [...renderToString(<BroadcastDialog meeting={meeting} onClose={() => undefined} />).matchAll(/<option([^>]*)>([^<]*)/g)].map(([, attributes, text]) => (attributes!.includes('selected') ? `*${text}` : text!));

test('a moderator chooses a video, and everybody sees the mark', async () => {
  const meeting = await entered();
  arrive('bbbbbbbb', 'Bob', 'meet.example');
  status('file', 'on');
  const items = (): string[] => spotlighting(meeting, 'bbbbbbbb-v0').map(({ name }) => name);
  tell('room_metadata', { metadata: { stage: { source: `${ME}-v0` } } });
  expect([marked(meeting), items(), options(meeting)]).toEqual([[ME], [], []]);

  admit('moderator');
  spotlighting(meeting, 'bbbbbbbb-v0')[0]!.act();
  expect(requests()).toEqual([expect.stringContaining('"key":"stage","data":{"source":"bbbbbbbb-v0","encoder":""}')]);
  tell('room_metadata', { metadata: { stage: { source: 'bbbbbbbb-v0', encoder: '' } } });
  expect([marked(meeting), items(), options(meeting)]).toEqual([['bbbbbbbb'], ['unspotlight'], ['Automatic', '*Bob']]);

  arrive('bbbbbbbb', 'Bob', 'meet.example', 'unavailable');
  expect([marked(meeting), options(meeting)]).toEqual([[], ['*Automatic']]);
});

test('the choice of an encoder outlasts its restart', async () => {
  const meeting = await entered('moderator');
  const host = `encoder.${meeting.config.hosts.domain}`;
  arrive('bbbbbbbb', 'Studio', host);
  void meeting.modules.spotlight.choose('bbbbbbbb-v0');
  expect(requests()).toEqual([expect.stringContaining('"encoder":"Studio"')]);
  tell('room_metadata', { metadata: { stage: { source: 'bbbbbbbb-v0', encoder: 'Studio' } } });
  arrive('bbbbbbbb', 'Studio', host, 'unavailable');
  arrive('cccccccc', 'Studio', 'meet.example');
  expect([marked(meeting), options(meeting)]).toEqual([[], ['Automatic', 'Studio', '*Studio (no video now)']]);
  arrive('dddddddd', 'Studio', host);
  expect(marked(meeting)).toEqual(['dddddddd']);
});

test('the host learns who is left out before the start, and by a notice while it runs', async () => {
  const meeting = await entered('moderator');
  await info('');
  const { recording } = meeting.modules;
  vi.spyOn(recording, 'mayStart').mockReturnValue(true);
  const dark = { reason: 'codec', who: [{ id: 'bbbbbbbb', name: 'Studio' }] };
  const encrypted = { reason: 'encryption', who: [{ id: 'cccccccc', name: '' }], more: 2 };
  const report = (...omissions: object[]): void => tell('recording_omissions', { omissions }, ROOM);
  const warnings = (): string[] => notices(meeting).filter((text) => /dark|Left out/.test(text));
  const darkText = 'The video of Studio is kept, but stays dark in the recording until the operator sets up ffmpeg.';
  const encryptedText = 'Left out because of end-to-end encryption: Guest cccc, 2 more.';

  report(dark, encrypted, { reason: 'constructor' });
  tell('recording_omissions', { omissions: [] }, `${ROOM}/cccccccc`);
  recordingActions(recording, () => undefined)[0]!.act();
  expect(renderToString(<Confirmation />)).toContain(`>${darkText} ${encryptedText}<`);
  expect(renderToString(<StreamPrompt recording={recording} onClose={() => undefined} />)).toContain(`>${encryptedText}<`);
  expect(warnings()).toEqual([]);

  report(dark);
  status('file', 'on');
  expect(warnings()).toEqual([darkText]);
  meeting.notices.dismiss('omissions');
  report(dark);
  expect(warnings()).toEqual([]);
  report(dark, encrypted);
  expect(warnings()).toEqual([`${darkText} ${encryptedText}`]);
  status('file', 'off');
  expect(warnings()).toEqual([]);
});
