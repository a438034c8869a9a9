/** A meeting whose node the test plays. The test file must replace the stream: vi.mock('../src/xmpp/stream', () => import('./fakestream')). */
import { afterEach, beforeEach, vi } from 'vitest';
import { Meeting } from '../src/meeting/meeting';
import { readConfig } from '../src/settings/config';
import { RequestError } from '../src/xmpp/iq';
import { serialize } from '../src/xmpp/xml';
import { NO_REASON } from '../src/xmpp/reason';
import { joined, PAGE } from './meeting';
import { streams } from './fakestream';
import { parseXml } from './xml';

export const ROOM = 'reef@conference.meet.example';
export const LOBBY = 'reef@lobby.meet.example';
export const ME = 'aaaaaaaa';
const COMPONENTS = ['room_metadata', 'av_moderation', 'polls', 'breakout_rooms', 'speakerstats', 'end_conference', 'lobbyrooms', 'broadcast', 'viewers'];

export function useNode(): void {
  beforeEach(() => {
    vi.useFakeTimers();
    streams.length = 0;
    const stored = new Map<string, string>();
    vi.stubGlobal('sessionStorage', {
      getItem: (key: string) => stored.get(key) ?? null,
      setItem: (key: string, value: string) => stored.set(key, value),
      removeItem: (key: string) => stored.delete(key),
    });
    joined();
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
  });
}

export const stream = () => streams.at(-1)!;
export const say = (xml: string): void => stream().events.stanza(parseXml(xml));

/** Returns the presences and messages that the page has sent since the last call. */
export const sent = (): string[] => stream().sent.splice(0).map(serialize);
/** Returns the unanswered IQs that contain a text. */
export const asked = (part: string): string[] => stream().requests.map(({ iq }) => serialize(iq)).filter((iq) => iq.includes(part));
export const notices = (meeting: Meeting): string[] => meeting.notices.shown.value.map(({ text }) => text);

/** Answers the latest IQ that contains a text. */
export async function answer(part: string, result: string | RequestError = ''): Promise<void> {
  const { requests } = stream();
  const at = requests.findLastIndex(({ iq }) => serialize(iq).includes(part));
  if (at < 0) throw new Error(`no request with ${part}`);
  const { resolve, reject } = requests.splice(at, 1)[0]!;
  if (result instanceof RequestError) reject(result);
  else resolve(parseXml(`<iq type="result">${result}</iq>`));
  await vi.advanceTimersByTimeAsync(0);
}

export function info(content: string): Promise<void> {
  return answer('disco#info', `<query xmlns="http://jabber.org/protocol/disco#info">${content}</query>`);
}

/** Loads the page and clicks on join. */
export function load(room = 'reef', elsewhere: string[] = [], config?: object, secret: string | null = null): Meeting {
  const meeting = new Meeting({ ...readConfig(config, new Map(), PAGE), elsewhere }, room, '', secret);
  vi.spyOn(meeting.local.devices, 'start').mockResolvedValue();
  vi.spyOn(meeting.local.speaker, 'play').mockReturnValue();
  meeting.join('Ann');
  return meeting;
}

export async function online(components = COMPONENTS): Promise<void> {
  stream().events.online(`${ME}-1@meet.example/r`);
  await info(components.map((type) => `<identity category="component" type="${type}" name="${type}.meet.example"/>`).join(''));
}

/** @param user the content of the MUC element */
export function presence(from: string, user: string, type = '', more = ''): void {
  say(`<presence from="${from}" type="${type}"><x xmlns="http://jabber.org/protocol/muc#user">${user}</x>${more}</presence>`);
}

export function admit(role = 'participant', room = ROOM): void {
  presence(`${room}/${ME}`, `<item role="${role}"/><status code="110"/>`, '', '<occupant-id xmlns="urn:xmpp:occupant-id:0" id="personAnn-and-more"/>');
}

export function dismiss(room: string, user = ''): void {
  presence(`${room}/${ME}`, `${user}<status code="110"/>`, 'unavailable');
}

export function reject(room: string, condition: string, more = ''): void {
  say(`<presence from="${room}/${ME}" type="error"><error><${condition} xmlns="urn:ietf:params:xml:ns:xmpp-stanzas"/>${more}</error></presence>`);
}

export function tell(type: string, content: object, from = `${type}.meet.example`): void {
  say(`<message from="${from}"><json-message xmlns="http://jitsi.org/jitmeet">${JSON.stringify({ type, ...content })}</json-message></message>`);
}

export async function entered(role = 'participant'): Promise<Meeting> {
  const meeting = load();
  await online();
  admit(role);
  sent();
  return meeting;
}

/** Loses the stream and binds the next one. */
export async function reconnect(components = COMPONENTS): Promise<void> {
  stream().events.lost('connection-lost', NO_REASON);
  vi.advanceTimersByTime(500);
  await online(components);
}
