import { render } from 'preact-render-to-string';
import { expect, test, vi } from 'vitest';
import { receiverVideoConstraints } from '../src/bridge/constraints';
import { encryptable } from '../src/jingle/encryptable';
import { readOffer } from '../src/jingle/offer';
import { remoteDescription } from '../src/jingle/remote';
import type { Meeting } from '../src/meeting/meeting';
import { InviteLink } from '../src/ui/invite';
import { PollsPanel } from '../src/ui/polls';
import { sealed, started } from './fakeencryption';
import { admit, dismiss, LOBBY, load, ME, notices, online, presence, reconnect, reject, ROOM, say, sent, tell, useNode } from './node';
import { OFFER } from './offer';
import { parseXml } from './xml';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
vi.mock('../src/e2ee/encryption', () => import('./fakeencryption'));
useNode();

const BOB = 'bbbbbbbb';
const PROOF = '<e2ee xmlns="urn:atoll:e2ee" v="1" check="check" key="k" mac="m"/>';
const keys = () => started.at(-1)!;
const settle = () => vi.advanceTimersByTimeAsync(0);
const signature = (room: string): string => `<e2ee xmlns="urn:atoll:e2ee" v="1" check="check" key="${ME}" mac="${room}"/></presence>`;
const bodies = ({ state }: Meeting): string[] => state.chat.value.map(({ body }) => body);
const encrypted = (text: string, id: string, edits = ''): string => `<body>This message is encrypted.</body><encrypted xmlns="urn:atoll:e2ee">${sealed(text, JSON.stringify([id, edits]))}</encrypted>`;
const replace = (id: string): string => `<replace xmlns="urn:xmpp:message-correct:0" id="${id}"/>`;

async function fromBob(id: string, content: string, type = 'groupchat'): Promise<void> {
  say(`<message from="${ROOM}/${BOB}" type="${type}" id="${id}">${content}</message>`);
  await settle();
}

async function joining(secret = 'secret', config?: object): Promise<Meeting> {
  const meeting = load('reef', [], config, secret);
  await vi.dynamicImportSettled();
  await online();
  return meeting;
}

async function withBob(config?: object): Promise<Meeting> {
  const meeting = await joining('secret', config);
  presence(`${ROOM}/${BOB}`, '<item role="participant"/>', '', `${PROOF}<nick xmlns="http://jabber.org/protocol/nick">Bob</nick>`);
  admit('moderator');
  sent();
  return meeting;
}

test('every presence has the proof for its room: joins, updates and the lobby', async () => {
  const meeting = await joining();
  expect(sent()).toEqual([expect.stringContaining(signature(ROOM))]);
  reject(ROOM, 'registration-required', `<lobbyroom xmlns="http://jitsi.org/jitmeet">${LOBBY}</lobbyroom>`);
  expect(sent()).toEqual([expect.stringContaining(signature(ROOM))]);
  await reconnect();
  expect(sent()).toEqual([expect.stringContaining(signature(ROOM))]);
  admit();
  meeting.self.raiseHand(true);
  expect(sent()).toEqual([expect.stringContaining(signature(ROOM))]);

  presence(`${ROOM}/${BOB}`, '', '', PROOF);
  const breakout = 'one@breakout.meet.example';
  meeting.modules.breakout.join(breakout);
  expect(keys().members.size).toBe(0);
  sent();
  dismiss(ROOM);
  await settle();
  expect(sent()).toEqual([expect.stringContaining(signature(breakout))]);
});

test('a page whose encryption does not start never joins', async () => {
  const logged = vi.spyOn(console, 'error').mockReturnValue();
  const { state } = load('reef', [], undefined, 'broken');
  await online();
  await vi.dynamicImportSettled();
  await settle();
  expect([state.phase.value, state.ending.value, sent()]).toEqual(['ended', 'Encryption could not be started, so you have not joined.', []]);
  logged.mockRestore();
});

test.each([
  ['required', 'ask for the whole link'],
  ['mismatch', 'another key'],
  ['clear', 'without encryption'],
])('the refusal "%s" is explained, and no other join is tried', async (reason, text) => {
  const { state } = await joining();
  sent();
  reject(ROOM, 'not-acceptable', `<encryption xmlns="urn:atoll:e2ee" reason="${reason}"/>`);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([state.phase.value, state.ending.value, sent()]).toEqual(['ended', expect.stringContaining(text), []]);
});

test('only those whom the list of people shows get keys', async () => {
  await withBob();
  presence(`${ROOM}/cccccccc`, '<item jid="recorder@recorder.meet.example/r"/>', '', PROOF);
  presence(`${ROOM}/focus`, '', '', PROOF);
  presence(`${LOBBY}/dddddddd`, '', '', PROOF);
  expect([...keys().members]).toEqual([[BOB, { key: 'k', mac: 'm' }]]);
  presence(`${ROOM}/${BOB}`, '', 'unavailable');
  expect(keys().members.size).toBe(0);
});

test('no video is requested before its key is there, also not by default', async () => {
  const { gallery } = await withBob();
  gallery.setViewport({ box: { width: 1280, height: 720 }, pixelRatio: 1, phone: false });
  const requested = () => receiverVideoConstraints(gallery.wanted.value) as { constraints: object };
  expect(requested()).toMatchObject({ defaultConstraints: { maxHeight: 0 } });
  expect(requested().constraints).toEqual({});
  keys().events.status(BOB, 'ready');
  presence(`${ROOM}/${BOB}`, '', '', PROOF);
  expect(requested()).toMatchObject({ defaultConstraints: { maxHeight: 0 }, constraints: { [`${BOB}-v0`]: { maxHeight: expect.any(Number) } } });
  keys().events.status(BOB, 'invalid');
  expect(requested().constraints).toEqual({});
});

test('key messages go by private XMPP messages, and one that comes back is no news to the user', async () => {
  const meeting = await withBob();
  const json = '<json-message xmlns="http://jitsi.org/jitmeet">{&quot;type&quot;:&quot;atoll-e2ee&quot;,&quot;data&quot;:&quot;d&quot;}</json-message>';
  keys().events.send(BOB, { type: 'atoll-e2ee', data: 'd' }, 'xmpp');
  expect(sent()).toEqual([`<message xmlns="jabber:client" to="${ROOM}/${BOB}" type="chat" id="atoll-e2ee">${json}</message>`]);
  await fromBob('atoll-e2ee', json, 'chat');
  await fromBob('atoll-e2ee', json, 'error');
  expect([keys().received, notices(meeting)]).toEqual([[[BOB, { type: 'atoll-e2ee', data: 'd' }, 'xmpp']], []]);
});

test('messages, private messages and edits leave only encrypted', async () => {
  const meeting = await withBob();
  meeting.submit('wreck one');
  meeting.submit('wreck two', BOB);
  meeting.conversation.edit({ ...meeting.state.chat.value[0]!, id: 'first' }, 'wreck three');
  await settle();
  const messages = sent();
  expect(messages).toEqual([/type="groupchat"/, /\/bbbbbbbb" type="chat"/, /<replace [^>]*id="first"/].map((part) => expect.stringMatching(part)));
  for (const message of messages) expect(message).toMatch(/<body>This message is encrypted.<\/body>.*<encrypted /);
  expect(messages.join()).not.toContain('wreck');
});

test('a private message that cannot be encrypted is not sent, and the user is told', async () => {
  const meeting = await withBob();
  presence(`${ROOM}/${BOB}`, '');
  meeting.submit('wreck', BOB);
  await settle();
  expect([sent(), bodies(meeting), notices(meeting)]).toEqual([[], [], ['Your message was not delivered.']]);
});

test('only what decrypts is shown: no text in clear, and no message that the node has made an edit', async () => {
  const meeting = await withBob();
  await fromBob('1', encrypted('yes', '1'));
  await fromBob('2', '<body>clear</body>');
  await fromBob('3', '<body>clear</body>', 'chat');
  await fromBob('4', '<body>clear</body><delay xmlns="urn:xmpp:delay" stamp="2020-01-01T00:00:00Z"/>');
  await fromBob('5', `<body>clear</body>${replace('1')}`);
  await fromBob('6', '<subject>s</subject><json-message xmlns="http://jitsi.org/jitmeet">{"type":"editChat","messageId":"1","message":"clear"}</json-message>');
  await fromBob('7', encrypted('no', '7') + replace('1'));
  await fromBob('8', encrypted('renumbered', '9'));
  await fromBob('10', `${encrypted('more', '10')}<json-message xmlns="http://jitsi.org/jitmeet">{"type":"editChat","messageId":"1","message":"clear"}</json-message>`);
  expect(bodies(meeting)).toEqual(['yes', 'more']);
  await fromBob('11', encrypted('yes!', '11', '1') + replace('1'));
  await fromBob('12', '<subject>Reef</subject>');
  expect([bodies(meeting), meeting.state.subject.value]).toEqual([['yes!', 'more'], 'Reef']);
});

test('a message that waits for its key keeps its sender, and is not overtaken by its removal', async () => {
  const meeting = await withBob();
  keys().keyArrives = new Promise((resolve) => setTimeout(resolve, 1_000));
  await fromBob('1', encrypted('oops', '1'));
  await fromBob('2', '<body>fallback</body><retract xmlns="urn:xmpp:message-retract:1" id="1"/>');
  presence(`${ROOM}/${BOB}`, '', 'unavailable');
  await vi.advanceTimersByTimeAsync(1_000);
  expect(meeting.state.chat.value).toMatchObject([{ name: 'Bob', body: '', changed: 'retract' }]);
});

test('what the node reads is off or marked, and the invitation has the secret', async () => {
  const meeting = await withBob({ recordingService: { enabled: true }, liveStreaming: { enabled: true } });
  meeting.state.rights.value = ['recording', 'livestreaming'];
  expect([meeting.modules.recording.mayStart('file'), meeting.modules.recording.mayStart('stream')]).toEqual([false, false]);
  tell('breakout_rooms', { event: 'features/breakout-rooms/broadcast', text: 'clear', senderName: 'Bob' });
  expect(notices(meeting)).toEqual([]);
  expect(render(<PollsPanel meeting={meeting} onClose={() => undefined} />)).toContain('Polls are not end-to-end encrypted.');
  expect(render(<InviteLink meeting={meeting} />)).toContain('value="https://meet.example/team/Reef%20survey#key=secret"');
});

test('of an offer only Opus, VP8 and harmless header extensions remain', () => {
  const more = `<payload-type id="101" name="VP9" clockrate="90000"/><payload-type id="97" name="rtx" clockrate="90000"><parameter name="apt" value="101"/></payload-type>
    <rtp-hdrext xmlns="urn:xmpp:jingle:apps:rtp:rtp-hdrext:0" id="9" uri="http://www.webrtc.org/experiments/rtp-hdrext/corruption-detection"/>`;
  const wide = OFFER.replace('<payload-type id="100"', `${more}$&`).replace('<payload-type id="111"', '<payload-type id="63" name="red" clockrate="48000"/>$&');
  const accepted = (xml: string) => encryptable(readOffer(parseXml(xml)));
  expect(accepted(wide)).toEqual(readOffer(parseXml(OFFER)));
  expect(accepted(wide.replace('VP8', 'H264')).video.extensions).toEqual([]);
  expect(() => accepted(OFFER.replace('opus', 'PCMU'))).toThrow('offer without Opus');
});

test('an encrypted session never has exactly one m-line that receives audio', () => {
  const offer = readOffer(parseXml(OFFER));
  const sdp = remoteDescription({ offer, transport: offer.transport, slots: [], version: 1, encrypted: true });
  expect(sdp.split('\r\nm=').filter((section) => section.startsWith('audio') && section.includes('a=sendonly'))).toHaveLength(2);
});

test('a participant who claims to be a recorder later on still leaves', async () => {
  const { state } = await withBob({ hiddenDomain: 'recorder.meet.example' });
  presence(`${ROOM}/${BOB}`, '<item jid="recorder@recorder.meet.example/r"/>', '', PROOF);
  presence(`${ROOM}/${BOB}`, '<item jid="recorder@recorder.meet.example/r"/>', 'unavailable');
  expect([keys().members.size, state.participants.value]).toEqual([0, []]);
});
