import { afterEach, expect, test } from 'vitest';
import { arrange, MIN_TILE } from '../src/layout/arrange';
import type { Place } from '../src/layout/grid';
import { cameraBitrate } from '../src/media/sending';
import type { Viewport } from '../src/meeting/gallery';
import type { Meeting } from '../src/meeting/meeting';
import { participantOf } from '../src/meeting/roster';
import { pageHidden } from '../src/settings/visibility';
import { readPresence } from '../src/xmpp/muc';
import { joined } from './meeting';
import { parseXml } from './xml';

const DESKTOP: Viewport = { box: { width: 1264, height: 716 }, pixelRatio: 1, phone: false };
const PHONE: Viewport = { box: { width: 374, height: 712 }, pixelRatio: 3, phone: true };
const TURNED_PHONE: Viewport = { box: { width: 828, height: 258 }, pixelRatio: 3, phone: true };

afterEach(() => void (pageHidden.value = false));

/** The others are named by their numbers, from 0. */
function room(others: number, viewport: Viewport): Meeting {
  const meeting = joined(...Array.from({ length: others }, (_, index) => ({ name: String(index) })));
  meeting.gallery.setViewport(viewport);
  return meeting;
}

/** In reading order. */
const shown = ({ gallery }: Meeting): number[] =>
  gallery.tiles.value.filter(({ place }) => place).sort((a, b) => a.place!.top - b.place!.top || a.place!.left - b.place!.left).map(({ video }) => Number(video.owner?.name));
const heights = ({ gallery }: Meeting): number[] => Object.values(gallery.wanted.value.heights).filter((height) => height > 0);
/** On the wire, if everybody speaks. */
const bitrate = (meeting: Meeting): number => heights(meeting).reduce((sum, height) => sum + 1.1 * cameraBitrate(height), 64_000 * Math.min(7, meeting.state.participants.value.length));
const change = ({ state }: Meeting, index: number, to: object): void => state.setParticipant({ ...state.participants.value[index]!, ...to });
const speak = ({ state }: Meeting, index: number): void => void (state.dominant.value = state.participants.value[index]!.id);

test('nothing overlaps, leaves the box or gets too small, at any size', () => {
  const overlap = (a: Place, b: Place): boolean => a.left < b.left + b.width && b.left < a.left + a.width && a.top < b.top + b.height && b.top < a.top + a.height;
  const wrong: string[] = [];
  for (const box of [DESKTOP.box, PHONE.box, TURNED_PHONE.box, { width: 344, height: 508 }, { width: 920, height: 640 }, { width: 2544, height: 1356 }]) {
    for (let large = 0; large <= 4; large++) {
      for (let count = 1; count <= 40; count++) {
        const { tiles, pager, large: enlarged } = arrange(box, { large, cameras: true, tiles: count, limit: 24, fullScreen: false });
        const all = [...enlarged, ...tiles, ...(pager ? [pager] : [])];
        const checks = {
          'outside the box': all.some(({ left, top, width, height }) => left < 0 || top < 0 || left + width > box.width || top + height > box.height),
          overlapping: all.some((a, index) => all.slice(index + 1).some((b) => overlap(a, b))),
          'too small': tiles.some(({ width, height }) => Math.min(width, height) < (large === 0 ? MIN_TILE.height : 100)),
          'wrong pager': tiles.length < count !== (pager !== undefined),
        };
        for (const [what, failed] of Object.entries(checks)) if (failed) wrong.push(`${box.width}x${box.height}, ${large} large, ${count} tiles: ${what}`);
      }
    }
  }
  expect(wrong).toEqual([]);
});

test('a phone requests at most 8 videos and 2 Mbit/s, in every view', () => {
  for (const viewport of [PHONE, TURNED_PHONE]) {
    for (const others of [1, 2, 3, 4, 5, 6, 7, 8, 11, 29, 99]) {
      const meeting = room(others, viewport);
      const { stage, gallery } = meeting;
      for (const step of [() => undefined, () => stage.toggle(), ...[1, 2, 3, 4].map((position) => () => gallery.pinAt(position))]) {
        step();
        expect(heights(meeting)).toHaveLength(shown(meeting).length);
        expect(heights(meeting).length).toBeLessThanOrEqual(8);
        expect(bitrate(meeting)).toBeLessThanOrEqual(2_000_000);
        expect(gallery.selfView.value).toBeDefined();
      }
    }
  }
  expect(heights(room(1, PHONE))).toEqual([720]);
});

test('the pages show everybody, are all full and wrap around', () => {
  const meeting = room(99, DESKTOP);
  const { gallery } = meeting;
  const pages = Array.from({ length: gallery.pager.value!.count }, () => {
    const page = shown(meeting);
    gallery.turn(1);
    return page;
  });
  expect(pages.map((page) => page.length)).toEqual([23, 23, 23, 23, 23]);
  expect(new Set(pages.flat()).size).toBe(99);
  gallery.turn(-1);
  expect(shown(meeting)).toContain(98);
  meeting.state.participants.value = meeting.state.participants.value.slice(0, 30);
  expect(gallery.pager.value).toMatchObject({ index: 1, count: 2 });
});

test('hands come first, then speakers, then cameras that are on', () => {
  const meeting = room(30, PHONE);
  change(meeting, 0, { videoMuted: true });
  speak(meeting, 29);
  speak(meeting, 20);
  change(meeting, 25, { hand: 2 });
  change(meeting, 26, { hand: 1 });
  expect(shown(meeting)).toEqual([26, 25, 20, 29, 1]);
  speak(meeting, 29);
  expect(shown(meeting)).toEqual([26, 25, 20, 29, 1]);
  for (let index = 5; index < 15; index++) change(meeting, index, { hand: index });
  expect(shown(meeting)).toEqual([26, 25, 5, 6, 29]);
  meeting.gallery.turn(1);
  expect(shown(meeting).slice(0, 2)).toEqual([7, 8]);
});

test('tiles that all fit do not move when somebody speaks', () => {
  const meeting = room(4, DESKTOP);
  speak(meeting, 3);
  expect(shown(meeting)).toEqual([0, 1, 2, 3]);
});

test('hidden videos are not requested, except for the one in picture-in-picture', () => {
  const meeting = room(3, DESKTOP);
  meeting.gallery.setViewport({ ...DESKTOP, box: { width: 0, height: 0 } });
  expect([heights(meeting), shown(meeting)]).toEqual([[], [0, 1, 2]]);
  meeting.gallery.setViewport(DESKTOP);
  pageHidden.value = true;
  expect(heights(meeting)).toEqual([]);
  meeting.gallery.pictureInPicture.value = true;
  expect(heights(meeting)).toEqual([360]);
});

test('the data saver shows three others at small sizes', () => {
  for (const [others, want] of [[1, [360]], [2, [360, 180]], [30, [180, 180, 180]]] as const) {
    const meeting = room(others, DESKTOP);
    meeting.gallery.dataSaver.value = true;
    expect(heights(meeting)).toEqual(want);
  }
});

test.each([false, true])('relief reduces cameras, and leaves the data saver at %s', (chosen) => {
  const meeting = room(1, DESKTOP);
  const { gallery, state } = meeting;
  gallery.dataSaver.value = chosen;
  const at = (level: number): unknown[] => {
    state.relief.value = level;
    return [...heights(meeting), gallery.budget.value.sentHeight, gallery.dataSaver.value];
  };
  const before = at(0);
  expect([at(1), at(2), at(0)]).toEqual([[360, 360, chosen], [180, 180, chosen], before]);
  gallery.dataSaver.value = false;
});

test('a screen is requested by its own name, also if it is the first video of a Jitsi client', () => {
  const meeting = room(30, PHONE);
  const info = '{"cccccccc-v0":{"muted":false,"videoType":"desktop"}}';
  meeting.state.setParticipant(participantOf(readPresence(parseXml(`<presence xmlns="jabber:client" from="r@c/cccccccc"><SourceInfo>${info}</SourceInfo></presence>`))));
  expect(meeting.gallery.wanted.value).toMatchObject({ heights: { 'cccccccc-v0': 2160, 'cccccccc-v1': 0 }, onStage: ['cccccccc-v0'] });
});

test('a phone asks for the thumbnail of a screen unless it is enlarged', () => {
  const meeting = room(2, PHONE);
  change(meeting, 0, { sharing: true });
  const [presenter, other] = meeting.state.participants.value;
  expect(meeting.gallery.wanted.value.heights[presenter!.screen]).toBe(2160);
  meeting.stage.pin(other!.camera);
  expect(meeting.gallery.wanted.value.heights[presenter!.screen]).toBe(180);
});
