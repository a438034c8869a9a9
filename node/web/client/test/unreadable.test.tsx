import { render } from 'preact-render-to-string';
import { expect, test, vi } from 'vitest';
import { RoomNotices } from '../src/ui/notices';
import { entered, presence, ROOM, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

const encrypts = (id: string, on: boolean): void => presence(`${ROOM}/${id}`, '<item role="participant"/>', '', `<jitsi_participant_e2ee.enabled>${on}</jitsi_participant_e2ee.enabled>`);

test("a participant under Jitsi's encryption is neither played nor requested, and the page says why", async () => {
  const meeting = await entered();
  const { state, gallery } = meeting;
  const [bob, cy] = ['bbbbbbbb', 'cccccccc'];
  const track = {} as MediaStreamTrack;
  gallery.setViewport({ box: { width: 1280, height: 720 }, pixelRatio: 1, phone: false });
  state.slots.value = [bob, cy].map((owner, index) => ({ kind: 'audio', ssrc: index + 1, rtx: 0, source: `${owner}-a0`, owner, videoType: '' }));
  state.tracks.value = new Map([[0, track], [1, track]]);
  const received = (id: string) => [state.trackOf(id, 'audio') !== null, gallery.wanted.value.heights[`${id}-v0`]! > 0];
  const explained = () => render(<RoomNotices meeting={meeting} />).includes('end-to-end encryption');

  encrypts(bob, true);
  encrypts(cy, false);
  expect([received(bob), received(cy), explained()]).toEqual([[false, false], [true, true], true]);
  encrypts(bob, false);
  expect([received(bob), explained()]).toEqual([[true, true], false]);
  encrypts(bob, true);
  presence(`${ROOM}/${bob}`, '', 'unavailable');
  expect(explained()).toBe(false);
});
