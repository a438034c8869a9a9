import { signal } from '@preact/signals';
import { renderToString } from 'preact-render-to-string';
import { expect, test, vi } from 'vitest';
import { readMessage } from '../src/bridge/messages';
import { captionsFile } from '../src/reports/captions';
import { CaptionLog, LINGER_TIME, MAX_CAPTIONS, type Caption } from '../src/captions/log';
import { CaptionSession, TYPING_PAUSE } from '../src/captions/session';
import { MAX_LINE_LENGTH, SEND_INTERVAL, Typist, WRAP_LENGTH } from '../src/captions/typist';
import { Commands } from '../src/embed/commands';
import { reportEvents } from '../src/embed/events';
import { prefetch } from '../src/loading/chunks';
import type { Meeting } from '../src/meeting/meeting';
import { CaptionLines } from '../src/ui/captionlines';
import { Transcript } from '../src/ui/captiontranscript';
import { RequestError } from '../src/xmpp/iq';
import { parse } from '../src/xmpp/xml';
import { joined } from './meeting';
import {
  admit,
  answer,
  asked,
  info,
  load,
  ME,
  notices,
  online,
  presence,
  ROOM,
  sent,
  stream,
  tell,
  useNode,
} from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();

const BOB = 'bbbbbbbb';
const ASKS = '<jitsi_participant_requestingTranscription>true</jitsi_participant_requestingTranscription>';
const SENT_AWAY = 'What you say goes to a speech server, which expects English.';

const bob = (more = ''): void =>
  presence(
    `${ROOM}/${BOB}`,
    '<item role="participant"/>',
    '',
    `<nick xmlns="http://jabber.org/protocol/nick">Bob</nick>${more}`,
  );
const status = (members: object): void => tell('captions', { available: true, ...members });
const texts = (captions: readonly Caption[]): string[] => captions.map(({ text }) => text);

function caption(id: string, text: string, more: Partial<Caption> = {}): Caption {
  const plain = { from: BOB, name: 'Bob', language: 'en', interim: false, typed: false, gap: false };
  return { ...plain, id, text, time: new Date(2026, 11, 30, 9, 5), ...more };
}

function result(id: string, text: string, more: object = {}): object {
  const participant = { id: BOB, name: 'Bob' };
  return { type: 'transcription-result', message_id: id, language: 'en', participant, transcript: [{ text }], ...more };
}

async function inside(role = 'participant', config?: object): Promise<Meeting> {
  const meeting = load('reef', [], config);
  await online(['captions']);
  bob();
  admit(role);
  sent();
  return meeting;
}

// It comes first, because the other tests load the code.
test('the notice needs no further code, and early captions wait for theirs', async () => {
  const meeting = load();
  await online(['captions']);
  status({ on: true, by: BOB });
  const { captions } = meeting.modules;
  expect([notices(meeting), captions.session.value]).toEqual([[`Automatic captions are on. ${SENT_AWAY}`], undefined]);
  captions.take(result('1', 'one'));
  captions.take(result('2', 'two'));
  await prefetch();
  expect(texts(captions.session.value!.log.all.value)).toEqual(['one', 'two']);
});

test('everybody is told of the start and the stop once, and only by the component', async () => {
  const meeting = await inside();
  tell('captions', { on: true }, `${ROOM}/${BOB}`);
  expect(notices(meeting)).toEqual([]);
  status({ on: true, by: BOB });
  expect(notices(meeting)).toEqual([`Bob started automatic captions. ${SENT_AWAY}`]);
  meeting.notices.dismiss('captions');
  status({ on: true, by: BOB });
  expect(notices(meeting)).toEqual([]);
  status({ on: false });
  expect(notices(meeting)).toEqual(['Automatic captions have stopped.']);
});

test('a page that has moved is told of captions, and forgets them at a node without', async () => {
  const meeting = load();
  await online(['captions']);
  admit('moderator');
  expect(sent().join()).toContain('<captions xmlns="urn:atoll:captions"/>');
  stream().events.resumed(false);
  status({ on: true });
  expect(notices(meeting)).toEqual([`Automatic captions are on. ${SENT_AWAY}`]);
  void meeting.modules.captions.request('stop');
  expect(asked('"stop"')).toEqual([expect.stringContaining('to="captions.meet.example"')]);
  stream().events.resumed(false);
  await info('');
  expect(meeting.modules.captions.automatic.value).toBe(false);
});

test("a captioner's URL that nobody uses leaves room to ask for captions", async () => {
  const { meeting, events, command } = await embedded('moderator');
  const session = meeting.modules.captions.session.value!;
  status({ captioner: true });
  bob(ASKS);
  command('set-subtitles', true);
  expect([events, notices(meeting), asked('"start"').length]).toEqual([[], ['Asking for captions: Bob.'], 1]);
  session.take(result('1', 'hello', { typed: true }));
  expect([session.live.value, session.askers.value]).toEqual([true, []]);
});

test("a captioner's software that has fallen silent no longer counts", () => {
  const { state, notices: list } = joined();
  const room = { status: signal({}), automatic: signal(false), running: signal(true), language: signal('en') };
  const session = new CaptionSession({ state, notices: list, sendTo: () => true }, room);
  session.take(result('1', 'hello', { typed: true }));
  vi.advanceTimersByTime(TYPING_PAUSE - 1);
  expect(session.live.value).toBe(true);
  vi.advanceTimersByTime(1);
  expect(session.live.value).toBe(false);
});

test('the spoken language is told only where there is a speech server', async () => {
  const { modules } = await inside('moderator', {
    transcription: { useAppLanguage: false, preferredLanguage: 'de-DE' },
  });
  status({ available: false });
  expect(sent()).toEqual([]);
  status({});
  expect(sent()).toEqual([expect.stringContaining('transcription_language>de-DE<')]);
  modules.captions.chooseLanguage('fr');
  expect(sent()).toEqual([expect.stringContaining('transcription_language>fr<')]);
});

test('a refused start is explained by its code', async () => {
  const meeting = await inside('moderator');
  const started = meeting.modules.captions.request('start');
  const error = '<not-allowed/><error-code xmlns="urn:atoll:error" code="captions_encrypted"/>';
  await answer('"start"', new RequestError('not-allowed', parse(`<iq><error>${error}</error></iq>`)));
  expect([await started, notices(meeting)]).toEqual([false, ['An encrypted meeting can have typed captions only.']]);
});

test.each([
  ['moderator', ['Asking for captions: Bob.']],
  ['participant', []],
])('a %s is told of a request for captions at most once', async (role, told) => {
  const meeting = await inside(role);
  bob(ASKS);
  expect(notices(meeting)).toEqual(told);
  bob();
  bob(ASKS);
  expect(notices(meeting)).toEqual([]);
});

test('the page says whose speech is not captioned, also for a reason that it does not know', async () => {
  const { modules } = await inside();
  const who = [{ id: BOB, name: 'Bob\u202E' }];
  status({
    on: true,
    omissions: [
      { reason: 'server-failing', who, more: 2 },
      { reason: 'new', who },
    ],
  });
  expect(modules.captions.session.value!.omissions()).toEqual([
    'The speech server is failing. No captions for Bob, 2 more.',
    'No captions for Bob.',
  ]);
});

test('only a message from transcriber is a caption', () => {
  const from = (sender: string) =>
    readMessage(JSON.stringify({ colibriClass: 'EndpointMessage', from: sender, msgPayload: result('1', 'hi') }));
  expect([from(BOB), from('transcriber')?.class]).toEqual([undefined, 'transcriber']);
});

test('an encrypted meeting shows only what decrypts, and one in clear no ciphertext', async () => {
  const { state, notices: list, modules } = await inside();
  const open = (from: string, data: string) => Promise.resolve(from === BOB && data === 'cipher' ? 'plain' : undefined);
  const encryption = { open, seal: () => Promise.resolve('') };
  const sessions = [encryption, undefined].map(
    (one) => new CaptionSession({ state, notices: list, sendTo: () => true, encryption: one }, modules.captions),
  );
  for (const session of sessions) {
    session.take(result('1', 'in clear'));
    session.take(result('2', 'forged', { sealed: true }));
    session.take(result('3', 'cipher', { sealed: true }));
    for (const malformed of [null, 7, { type: 'transcription-result', transcript: 'x', timestamp: 1e300 }])
      session.take(malformed);
  }
  await vi.advanceTimersByTimeAsync(0);
  expect(sessions.map(({ log }) => texts(log.all.value))).toEqual([['plain'], ['in clear']]);
});

test('a caption grows in its place, is final once, and can be withdrawn', () => {
  const log = new CaptionLog();
  log.add(caption('a', 'one', { interim: true }));
  log.add(caption('b', 'other'));
  log.add(caption('c', 'noise', { interim: true }));
  log.add(caption('a', 'one two'));
  expect(texts(log.lines.value)).toEqual(['one two', 'noise']);
  log.add(caption('a', 'late', { interim: true }));
  log.add(caption('a', 'again'));
  log.add(caption('b', ''));
  log.add(caption('c', ''));
  expect([texts(log.all.value), texts(log.finals.value)]).toEqual([
    ['one two', 'other'],
    ['other', 'one two'],
  ]);
  vi.advanceTimersByTime(LINGER_TIME);
  expect(log.lines.value).toEqual([]);
});

test('the log is bounded, and the transcript draws its end', () => {
  const log = new CaptionLog();
  log.all.value = Array.from({ length: MAX_CAPTIONS }, (_, index) => caption(String(index), 'old'));
  log.add(caption('new', 'x'.repeat(10_000)));
  const all = log.all.value;
  expect([all.length, all[0]!.id, all.at(-1)!.text.length]).toEqual([MAX_CAPTIONS, '1', 4_096]);
  expect(renderToString(<Transcript captions={all} />).match(/transcript-entry/g)).toHaveLength(200);
});

test('markup, line breaks and bidi controls stay text in the page and in the file', () => {
  const log = new CaptionLog();
  log.add(
    caption('1', '<b>a</b>\u202E\n2026-12-30 09:05:00 [Moderator] Ann\u001B[2J', { name: '<i>Bob', typed: true }),
  );
  log.add(caption('2', '[…]', { gap: true }));
  const page = renderToString(<CaptionLines log={log} />);
  expect(page).toContain('&lt;b>a&lt;/b> 2026');
  expect(page).not.toMatch(/<[bi]>|\u202E/);
  expect(captionsFile('Reef', log.all.value, false, new Date()).split('\n').slice(3)).toEqual([
    '2026-12-30 09:05:00 (typed) [Participant] <i>Bob',
    '  > <b>a</b> 2026-12-30 09:05:00 [Moderator] Ann[2J',
    '',
    '2026-12-30 09:05:00 [Participant] Bob',
    '  Some speech is missing here.',
    '',
  ]);
});

function typing() {
  const messages: { id: string; text: string; is_interim: boolean }[] = [];
  const channel = { open: true };
  const sendTo = (_: string, payload: object): boolean => channel.open && messages.push(payload as never) > 0;
  const lines = (): string[] => messages.map(({ text, is_interim }) => (is_interim ? `${text}~` : text));
  return { typist: new Typist({ sendTo }, signal('en')), messages, channel, lines };
}

test("a typist's line is sent while it grows, at a bounded rate, and ends with Enter or its length", () => {
  const { typist, messages, lines } = typing();
  for (const draft of ['a', 'ab', 'abc']) typist.edit(draft);
  vi.advanceTimersByTime(SEND_INTERVAL);
  typist.finish();
  typist.finish();
  const long = 'x'.repeat(WRAP_LENGTH);
  typist.edit(`${long} `);
  vi.advanceTimersByTime(SEND_INTERVAL);
  typist.edit('oops');
  typist.edit('');
  vi.advanceTimersByTime(SEND_INTERVAL);
  expect(lines()).toEqual(['a~', 'abc~', 'abc', long, 'oops~', '']);
  expect(messages.map(({ id }) => messages.findIndex((first) => first.id === id))).toEqual([0, 0, 0, 3, 4, 4]);
});

test('a line that is too long, refused or not sent stays in the input', () => {
  const { typist, messages, channel, lines } = typing();
  typist.edit('x'.repeat(MAX_LINE_LENGTH + 1));
  typist.finish();
  expect([lines(), typist.problem.value]).toEqual([[], 'A line can have at most 500 characters.']);
  typist.edit('hello');
  typist.finish();
  typist.refused(messages[0]!.id, 'too-fast');
  expect([typist.draft.value, typist.problem.value]).toEqual([
    'hello ',
    'Too many lines at once. Send this one again.',
  ]);
  channel.open = false;
  typist.finish();
  expect([typist.draft.value, typist.problem.value]).toEqual(['hello ', 'Your text was not sent.']);
  channel.open = true;
  typist.finish();
  expect([messages.at(-1), typist.draft.value, typist.problem.value]).toMatchObject([
    { id: messages[0]!.id, text: 'hello' },
    '',
    '',
  ]);
});

async function embedded(role: string) {
  const meeting = await inside(role);
  const events: { name: string }[] = [];
  const emit = (name: string, fields?: object): void => {
    if (name.startsWith('transcri')) events.push({ name, ...fields });
  };
  const commands = new Commands(meeting, { emit, setSubject: () => undefined, overwriteConfig: () => undefined });
  reportEvents(meeting, emit);
  status({});
  return { meeting, events, command: (name: string, ...args: unknown[]) => commands.execute(name, args) };
}

test("a participant's site asks for captions, and gets each chunk", async () => {
  const { meeting, events, command } = await embedded('participant');
  command('toggle-subtitles');
  expect([sent().at(-1), asked('"start"')]).toEqual([expect.stringContaining(ASKS), []]);
  status({ on: true });
  meeting.modules.captions.take(result('1', 'he', { is_interim: true }));
  meeting.modules.captions.take(result('1', 'hello'));
  bob();
  const chunk = { messageID: '1', language: 'en', participant: { id: BOB, name: 'Bob', avatarUrl: '' } };
  expect(events).toEqual([
    { name: 'transcribing-status-changed', on: true },
    { name: 'transcription-chunk-received', ...chunk, unstable: 'he', data: { ...chunk, unstable: 'he' } },
    { name: 'transcription-chunk-received', ...chunk, final: 'hello', data: { ...chunk, final: 'hello' } },
  ]);
});

test("a moderator's site starts captions, and stops them unless somebody else wants them", async () => {
  const { command } = await embedded('moderator');
  command('set-subtitles', true);
  expect(asked('"start"')).toHaveLength(1);
  status({ on: true, by: ME });
  bob(ASKS);
  command('set-subtitles', false);
  expect(asked('"stop"')).toEqual([]);
  bob();
  command('set-subtitles', false);
  command('stop-recording', 'file', true);
  expect(asked('"stop"')).toEqual([expect.stringContaining('<captions'), expect.stringContaining('<captions')]);
});
