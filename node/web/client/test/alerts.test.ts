import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Meeting } from '../src/meeting/meeting';
import { updateRoster } from '../src/meeting/roster';
import { readPresence } from '../src/xmpp/muc';
import { joined } from './meeting';
import { parseXml } from './xml';

let meeting: Meeting;
let sounds: string[];

beforeEach(() => {
  vi.useFakeTimers();
  meeting = joined();
  sounds = [];
  meeting.local.speaker.play = (tone) => void sounds.push(tone);
});
afterEach(() => void vi.useRealTimers());

const texts = (): string[] => meeting.notices.shown.value.map(({ text }) => text);

function presence(name: string, hand = 0, inside = true): void {
  const xml = `<presence xmlns="jabber:client" from="r@c/${name}"><nick xmlns="http://jabber.org/protocol/nick">${name}</nick><jitsi_participant_raisedHand>${hand}</jitsi_participant_raisedHand></presence>`;
  updateRoster(meeting.state, meeting.alerts, readPresence(parseXml(xml)), inside);
}

test('those who were there first are not announced; later arrivals and hands are, once', () => {
  presence('Bob', 5, false);
  presence('Bob', 5);
  expect([texts(), sounds]).toEqual([[], []]);
  presence('Cid');
  presence('Cid', 7);
  expect([texts(), sounds]).toEqual([['Cid joined.', 'Cid raised a hand.'], ['arrival', 'hand']]);
  vi.advanceTimersByTime(6_000);
  expect(texts()).toEqual([]);
});

test('a class that arrives at once makes one notice and one sound, and latecomers make none', () => {
  for (let index = 0; index < 30; index++) presence(`pupil${index}`);
  expect([texts(), sounds]).toEqual([['30 people joined.'], ['arrival']]);
  vi.advanceTimersByTime(60_000);
  presence('Late');
  expect([texts(), sounds]).toEqual([['Late joined.'], ['arrival']]);
  for (let index = 0; index < 20; index++) presence(`parent${index}`);
  vi.advanceTimersByTime(60_000);
  presence('Unnoticed');
  expect(texts()).toEqual([]);
});

test('sounds can be turned off, and a private message is not quoted', () => {
  meeting.alerts.sounds.value = false;
  meeting.alerts.message({ from: 'b', name: 'Bob', body: 'secret', private: true }, () => undefined);
  expect([texts(), sounds]).toEqual([['Bob sent you a private message.'], []]);
});

test('passing notices do not push out a warning', () => {
  meeting.notices.show({ topic: 'microphone', text: 'warning', duration: Infinity });
  for (const topic of ['a', 'b', 'c', 'd']) meeting.notices.show({ topic, text: topic });
  expect(texts()).toEqual(['warning', 'c', 'd']);
  vi.advanceTimersByTime(3_600_000);
  expect([texts(), vi.getTimerCount()]).toEqual([['warning'], 0]);
});

test('a notice stays while its button has the focus', () => {
  const notice = { topic: 'message', text: 'hello' };
  meeting.notices.show(notice);
  meeting.notices.stopTimer(notice);
  vi.advanceTimersByTime(60_000);
  expect(texts()).toEqual(['hello']);
  meeting.notices.restartTimer(notice);
  vi.advanceTimersByTime(6_000);
  expect(texts()).toEqual([]);
});
