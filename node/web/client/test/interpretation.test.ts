import { expect, test, vi } from 'vitest';
import { setVolume } from '../src/media/speaker';
import type { Meeting } from '../src/meeting/meeting';
import { languageName, namedLanguages } from '../src/settings/languagenames';
import { admit, asked, load, notices, online, presence, reconnect, ROOM, tell, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

const COMPONENTS = ['interpretation', 'av_moderation'];
const [HOST, SARA, RITA, FELIX] = ['11111111', '22222222', '33333333', '44444444'];
const STAFF = [
  { id: SARA, language: 'es' },
  { id: RITA, language: 'es' },
  { id: FELIX, language: 'fr' },
];

function arrive(id: string, { muted = false, person = id, type = '' } = {}): void {
  const sources = JSON.stringify({ [`${id}-a0`]: { muted } });
  const more = `<SourceInfo>${sources}</SourceInfo><occupant-id xmlns="urn:xmpp:occupant-id:0" id="${person}-1"/>`;
  presence(`${ROOM}/${id}`, '<item role="participant"/>', type, more);
}

async function enter(interpreters: object[], role = 'participant') {
  const meeting = load();
  await online(COMPONENTS);
  for (const id of [HOST, SARA, RITA, FELIX]) arrive(id);
  tell('interpretation', { interpreters });
  admit(role);
  await vi.dynamicImportSettled();
  return { meeting, listening: meeting.modules.interpretation.listening.value! };
}

const volumes = ({ local }: Meeting): number[] => [HOST, SARA, FELIX].map(local.speaker.volumeOf.value);

test('the floor is lowered only while somebody can be heard in the chosen language', async () => {
  const { meeting, listening } = await enter(STAFF);
  const { state } = meeting;
  expect([volumes(meeting), state.namedAudio.value]).toEqual([[1, 0, 0], null]);
  expect(notices(meeting)).toEqual(['Interpretation is available.']);
  listening.choose('es');
  expect(volumes(meeting)).toEqual([0.2, 1, 0]);
  expect(state.namedAudio.value).toEqual([`${SARA}-a0`, `${RITA}-a0`]);
  listening.muteFloor.value = true;
  const floor = (): number => volumes(meeting)[0]!;

  arrive(RITA, { muted: true });
  expect(floor()).toBe(0);
  const outages: ((on: boolean) => void)[] = [
    (muted) => arrive(SARA, { muted }),
    (on) => arrive(SARA, { type: on ? 'unavailable' : '' }),
    (on) => state.setLost(SARA, on),
    (on) => state.setUnreadable(SARA, on ? 'pending' : undefined),
    (on) => tell('interpretation', { interpreters: [{ ...STAFF[0], floor: on }, STAFF[1]] }),
    (on) => tell('interpretation', { interpreters: on ? [] : STAFF }),
  ];
  for (const outage of outages) {
    outage(true);
    expect(floor(), String(outage)).toBe(1);
    outage(false);
    expect(floor(), String(outage)).toBe(0);
  }
  expect(notices(meeting).join()).not.toContain('nterpret');
  tell('interpretation', { interpreters: [STAFF[2]] });
  expect(notices(meeting)).toContain('Your language is no longer interpreted.');
});

test('the choice follows an interpreter who reloads, and outlasts our own reload', async () => {
  (await enter(STAFF)).listening.choose('fr');
  const { meeting } = await enter(STAFF);
  expect([meeting.state.namedAudio.value, notices(meeting)]).toEqual([[`${FELIX}-a0`], []]);
  arrive(FELIX, { type: 'unavailable' });
  expect(meeting.state.namedAudio.value).toEqual([]);
  arrive('55555555', { person: FELIX });
  expect(meeting.state.namedAudio.value).toEqual(['55555555-a0']);
});

test('an interpreter is not locked by moderation, and is muted only when the assignment ends', async () => {
  const interpreters = [{ id: 'personAn', language: 'de' }];
  const { meeting } = await enter(interpreters);
  const { devices, locks } = meeting.local;
  expect(notices(meeting)).toEqual([expect.stringContaining('hear you: German')]);
  await reconnect(COMPONENTS);
  tell('interpretation', { interpreters });
  admit();
  tell('av_moderation', { mediaType: 'audio', enabled: true });
  expect([devices.microphoneOn.value, locks.has('audio')]).toEqual([true, false]);
  tell('av_moderation', { mediaType: 'audio', enabled: false });
  tell('interpretation', { interpreters: [] });
  expect([devices.microphoneOn.value, notices(meeting).at(-1)]).toEqual([false, expect.stringContaining('no longer')]);
});

test('muting everybody spares the interpreters', async () => {
  const { meeting } = await enter(STAFF, 'moderator');
  meeting.moderation.muteOthers();
  expect(asked('<mute')).toEqual([expect.stringContaining(HOST)]);
});

test('a player whose volume is fixed is muted instead', () => {
  const player = Object.defineProperty({}, 'volume', { get: () => 1, set: vi.fn() }) as HTMLAudioElement;
  expect([0.2, 1].map((volume) => (setVolume(player, volume), player.muted))).toEqual([true, false]);
});

test('languages have names, and each is listed once', () => {
  const names = namedLanguages().map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(['Hebrew', 'Cantonese', 'Ukrainian']));
  expect(new Set(names).size).toBe(names.length);
  expect(['es', 'qqq', 'en-a1'].map((tag) => languageName(tag))).toEqual(['Spanish', 'qqq', 'en-a1']);
});
