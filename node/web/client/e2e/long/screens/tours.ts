/** The scenes. Each tour begins in a room of its own; the other people in it use Chromium. */
import { Guest, LOOKS, newKey, newRoom, SILENT } from '../../guest';
import { draw } from '../../sketch';
import { relayChannel } from './relay';
import type { Viewer } from './viewer';

export interface Sites {
  /** a node without a login, through the proxy and directly */
  readonly open: string;
  readonly direct: string;
  /** a node with a login, through the proxy */
  readonly school: string;
}

export const PASSWORD = 'coral & sand';
const TITLE = 'Mathematik 7b: Brüche und Dezimalzahlen';
const [LONG_NAME, ARABIC_NAME] = ['Maximiliane Oberhuber-Lichtenberg', 'ليلى الحسن'];
const TEXTS = [
  'The worksheet: https://example.org/maths/7b/fractions-and-decimals.pdf (page 2)!',
  'هل يمكن إعادة الشرح من فضلك؟',
];
const PLAIN = { hue: LOOKS[1]!.hue, tone: LOOKS[1]!.tone, lines: 180 };

function link(site: string, room: string, more = SILENT): string {
  return `${site}/${room}#userInfo.displayName=%22Ann%22&${more}`;
}

async function host(ann: Viewer, site: string, more = SILENT): Promise<string> {
  const room = newRoom();
  await ann.open(link(site, room, `${more}&config.subject=${encodeURIComponent(JSON.stringify(TITLE))}`));
  await ann.click('join');
  await ann.sees('[data-phase=joined]');
  return room;
}

async function guest(site: string, room: string, name: string, hash = SILENT): Promise<Guest> {
  const other = await Guest.at(name, { site, room, hash, look: PLAIN, viewport: { width: 400, height: 600 } });
  await other.click('join');
  return other;
}

async function logIn(ann: Viewer, password: string): Promise<void> {
  await ann.fill('log-in-name', 'ann');
  await ann.fill('log-in-password', password);
  await ann.click('log-in-send');
}

async function startPoll(ann: Viewer): Promise<void> {
  await ann.more('polls');
  await ann.click('poll-new');
  await ann.fill('poll-question', 'Which is larger, three quarters or 0.7?');
  await ann.fill('poll-answer', 'Three quarters');
  await ann.fill('poll-answer', 'سبعة أعشار', 1);
}

async function home(ann: Viewer, { open }: Sites): Promise<void> {
  await ann.open(`${open}/a/b/c`);
  await ann.scene('not-found', 'start');
  await ann.open(open);
  await ann.scene('start', 'rooms-status');
  await ann.overlay('create-room', ['create-room']);
  await ann.click('create-room');
  await ann.fill('create-title', TITLE);
  await ann.click('confirm');
  await ann.scene('room-page', 'only-key');
  await ann.run(() => document.querySelector('[data-testid=room-save]')!.scrollIntoView());
  await ann.scene('room-page-end', 'room-save');
  await ann.overlay('calendar', ['calendar']);
  await ann.overlay('replace-host-link', ['replace-host']);
  await ann.overlay('delete-room', ['room-delete']);
  await ann.click('back');
  await ann.scene('my-rooms', 'room');
}

async function entrance(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = newRoom();
  const bob = await guest(direct, room, 'Bob');
  await bob.joined();
  await ann.open(link(open, room, 'config.startWithAudioMuted=true'));
  await ann.scene('prejoin', 'who-is-there');
  await ann.overlay('backgrounds', ['background'], 'background-add');
  await ann.click('connection-test');
  await ann.scene('connection-test', ann.engine === 'webkit' ? 'test-udp' : '[data-testid=test-advice][data-complete]');

  await bob.more('lock');
  await bob.page.getByTestId('lock-password').fill(PASSWORD);
  await bob.click('lock-set');
  await bob.lacks('lock-set');
  await ann.open(link(open, room));
  await ann.click('join');
  await ann.scene('password', 'password');

  await bob.click('more');
  await bob.click('do-host');
  await bob.click('lobby');
  await bob.page.waitForSelector('[data-testid=lobby]:checked:not([aria-busy=true])');
  await bob.more('start-recording');
  await bob.click('confirm');
  await bob.shows('recording-mark');
  await ann.fill('password', PASSWORD);
  await ann.click('enter');
  await ann.scene('consent', 'consent');
  await ann.click('consent-join');
  await ann.scene('lobby', 'lobby-waiting');
  await bob.click('people');
  await bob.click('lobby-admit');
  await ann.sees('recording-elapsed');
  await ann.overlay('more-guest', ['more']);
  await ann.click('leave');
  await ann.scene('left', 'ending');
}

async function login(ann: Viewer, { school }: Sites): Promise<void> {
  await ann.open(link(school, newRoom()));
  await ann.click('join');
  await ann.scene('waiting', 'waiting');
  await ann.click('log-in');
  await logIn(ann, 'wrong');
  await ann.scene('log-in', 'dialog .problem');
  await logIn(ann, PASSWORD);
  await ann.sees('[data-phase=joined]');
  await ann.overlay('logged-in', ['more', 'do-logged-in'], 'log-out');
  await ann.open(school);
  await ann.scene('start-logged-in', 'user');
  await ann.click('log-out');
  await ann.overlay('start-log-in', ['log-in']);
}

async function dialogs(ann: Viewer, { open }: Sites): Promise<void> {
  await host(ann, open);
  await ann.scene('alone', 'invite-close');
  await ann.overlay('more', ['more']);
  await ann.overlay('reactions', ['react']);
  await ann.overlay('microphone-menu', ['microphone-menu']);
  await ann.overlay('camera-menu', ['camera-menu']);
  for (const item of ['devices', 'rename', 'retitle', 'lock', 'keep', 'start-recording', 'start-livestreaming']) {
    await ann.overlay(item, ['more', `do-${item}`], 'dialog[open]');
  }
  await ann.more('keep');
  await ann.click('keep-submit');
  await ann.scene('kept', 'kept-done');
  await ann.close();
  await ann.more('host');
  await ann.scene('host-controls', 'restrict-chat');
}

async function lesson(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = await host(ann, open);
  const [max, layla] = await Promise.all([guest(direct, room, LONG_NAME), guest(direct, room, ARABIC_NAME)]);
  await Promise.all([max.joined(), layla.joined()]);
  await max.click('hand');
  await ann.scene('tiles', '.tile .hand');
  await ann.overlay('tile-menu', ['.tile:not([data-local]) [data-testid=menu]']);
  await ann.overlay('leave-menu', ['leave']);
  await ann.overlay('end-for-all', ['leave', 'do-end'], 'confirm');
  await ann.overlay('network', ['more', 'do-network'], ann.engine === 'webkit' ? 'network-done' : 'network-node');
  await max.write(TEXTS[0]!);
  await layla.write(TEXTS[1]!);
  await ann.scene('notices', '[data-notice]');
  await ann.click('chat');
  await ann.fill('chat-input', 'Good morning!');
  await ann.click('chat-send');
  await ann.scene('chat', 'chat-menu');
  await ann.overlay('chat-menu', ['chat-menu']);
  await ann.click('chat-menu', ':popover-open [data-testid=do-pin-message]');
  await ann.scene('chat-pinned', 'chat-pin');

  await startPoll(ann);
  await ann.scene('poll-form', 'poll-start');
  await ann.click('poll-start');
  await ann.scene('poll-ballot', 'poll-choice');
  await ann.click('poll-choice', 'poll-vote');
  await ann.scene('poll-results', 'poll-result');
  await startPoll(ann);
  await ann.click('poll-anonymous', 'poll-hidden', 'poll-start');
  await ann.scene('poll-secret', 'poll-privacy');

  await ann.more('host');
  await ann.click('lobby');
  await ann.sees('[data-testid=lobby]:checked:not([aria-busy=true])');
  await guest(direct, room, 'Konstantin von Hohenzollern');
  await ann.click('people');
  await ann.scene('people', 'lobby-guest');
  await ann.click('lobby-deny', 'panel-close');

  await max.click('share');
  await ann.scene('screen-share', '.tile.screen.large');
  await ann.click('full-screen');
  await ann.scene('full-screen', '.room.full');
}

async function board(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = await host(ann, open);
  const max = await guest(direct, room, LONG_NAME);
  await max.joined();
  await ann.more('board');
  await ann.overlay('board-menu', ['drawing-menu']);
  await ann.click('drawing-menu', 'do-allow-drawing');
  await max.page.locator('[data-testid=draw-pen]').waitFor();
  if ((await max.page.getByTestId('surface').getAttribute('data-tool')) !== 'pen') await max.click('draw-pen');
  await draw(max, [0.1, 0.5], [0.4, 0.8]);
  await ann.scene('board', '[data-testid=strokes] path');
}

async function breakout(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = await host(ann, open);
  const max = await guest(direct, room, LONG_NAME);
  await max.joined();
  await ann.more('breakout');
  await ann.overlay('breakout-add', ['breakout-add']);
  await ann.click('breakout-add');
  await ann.fill('prompt-input', '2');
  await ann.click('prompt-submit');
  await ann.sees('[data-testid=breakout-room]:nth-of-type(3)');
  await ann.overlay('breakout-move', ['breakout-move']);
  await ann.click('breakout-assign', 'breakout-timer');
  await ann.fill('prompt-input', '15');
  await ann.click('prompt-submit');
  await max.click('breakout-help');
  await ann.scene('breakout-help-notice', '[data-notice=help]');
  await ann.scene('breakout-rooms', 'breakout-asking');
  await ann.click('breakout-join', 'panel-close');
  await ann.scene('breakout-room', '[data-phase=joined] [data-testid=breakout-leave]');
  await ann.click('leave', 'do-end', 'confirm');
  await ann.scene('ended', 'ending');
}

async function pupil(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = newRoom();
  const bob = await guest(direct, room, LONG_NAME);
  await bob.joined();
  await ann.open(link(open, room));
  await ann.click('join');
  await bob.shows('present', '2');
  await bob.click('more');
  await bob.click('do-breakout');
  for (const [action, value] of [
    ['breakout-add', '1'],
    ['breakout-timer', '15'],
  ] as const) {
    await bob.click(action);
    await bob.page.getByTestId('prompt-input').fill(value);
    await bob.click('prompt-submit');
  }
  await bob.click('breakout-assign');
  await ann.scene('breakout-pupil', '[data-phase=joined] [data-testid=breakout-help]');
  await ann.click('breakout-help');
  await ann.scene('breakout-asking', 'breakout-help-cancel');
}

async function recording(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = await host(ann, open);
  await startPoll(ann);
  await ann.click('poll-start', 'panel-close');
  await ann.more('start-recording');
  await ann.click('confirm');
  await ann.sees('recording-elapsed');
  const max = await guest(direct, room, LONG_NAME, 'config.startWithAudioMuted=false');
  await max.click('consent-join');
  await max.page.waitForSelector('.tile[data-speaking]');
  await ann.overlay('speaking-time', ['more', 'do-speaker-stats'], 'speaker-stat');
  await ann.overlay('broadcast', ['more', 'do-broadcast'], 'watch-link');
  await ann.more('broadcast');
  await ann.click('broadcast-encoder');
  await ann.scene('broadcast-encoder', 'whip-link');
  await ann.click('broadcast-switch', 'broadcast-done');
  await ann.scene('on-air', 'broadcast-mark');
  await max.click('leave');
  await ann.sees('[data-testid=leave]:not([aria-haspopup])');
  await ann.overlay('more-on-air', ['more']);
  await ann.overlay('recordings', ['more', 'do-recordings'], 'recording-link');
  await ann.overlay('leave-running', ['leave'], 'leave-running');
  await ann.click('leave', 'leave-stop');
  await ann.scene('left-recorded', 'recording-place');
  await ann.open(await ann.read('recording-link'));
  // WebKit prefers the MP4, which a busy node may take long to make.
  await ann.sees('video, [data-testid=play-webm]');
  await ann.run(() => document.querySelector<HTMLElement>('[data-testid=play-webm]')?.click());
  await ann.sees('video[poster]');
  await ann.scene('player', 'chapter');
  await ann.open(`${open}/static/recording.html#none`);
  await ann.scene('player-invalid', 'playback-status');
  await ann.open(open);
  await ann.overlay('recording-menu', ['recording-menu']);
}

async function watch(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = newRoom();
  const bob = await guest(direct, room, LONG_NAME);
  await bob.joined();
  await ann.open(`${open}/static/watch.html?room=${room}`);
  await ann.scene('watch-waiting', 'watch-status');
  await bob.more('broadcast');
  await bob.click('broadcast-switch');
  await bob.click('broadcast-done');
  await bob.shows('broadcast-mark');
  if (ann.engine === 'webkit') await relayChannel(ann, await Guest.at('', { site: direct }), room);
  await bob.click('camera');
  await ann.scene('watch', 'watch-speaker');
  await bob.click('camera');
  await ann.click('watch-questions');
  await ann.fill('ask-text', TEXTS[1]!);
  await ann.fill('ask-name', LONG_NAME);
  await ann.click('ask-send');
  await ann.scene('watch-questions', '[data-testid=own-questions] li');

  await bob.click('more');
  await bob.click('do-polls');
  await bob.click('poll-new');
  await bob.page.getByTestId('poll-question').fill('Which is larger, three quarters or 0.7?');
  await bob.page.getByTestId('poll-answer').first().fill('Three quarters');
  await bob.page.getByTestId('poll-answer').last().fill('0.7');
  await bob.click('poll-to-viewers');
  await bob.click('poll-start');
  await ann.scene('watch-poll-offer', 'poll-offer');
  await ann.click('poll-offer-open');
  await ann.scene('watch-ballot', 'poll-choice');
  await ann.click('poll-choice', 'poll-vote');
  await ann.scene('watch-results', 'poll-result');

  await bob.click('more');
  await bob.click('do-questions');
  await bob.page.getByTestId('question').getByTestId('menu').click();
  await bob.click('do-invite');
  await ann.scene('watch-invitation', 'stage-invitation');
  if (ann.engine === 'webkit') return;
  await bob.more('lock');
  await bob.page.getByTestId('lock-password').fill(PASSWORD);
  await bob.click('lock-set');
  await ann.scene('watch-locked', 'password');
}

async function questions(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const room = await host(ann, open);
  await ann.more('broadcast');
  await ann.click('broadcast-switch', 'broadcast-done');
  await ann.sees('broadcast-mark');
  const vera = await Guest.at('', {
    site: direct,
    room: `static/watch.html?room=${room}`,
    viewport: { width: 400, height: 600 },
  });
  await vera.click('watch-questions');
  await vera.page.getByTestId('ask-text').fill(TEXTS[0]!);
  await vera.page.getByTestId('ask-name').fill(ARABIC_NAME);
  await vera.click('ask-send');
  await ann.more('questions');
  await ann.scene('questions', 'question');
  await ann.overlay('question-menu', ['[data-testid=question] [data-testid=menu]']);
}

async function captions(ann: Viewer, { open, direct }: Sites): Promise<void> {
  const bob = await guest(direct, await host(ann, open), LONG_NAME);
  await bob.joined();
  await ann.more('captions');
  await ann.scene('captions-off', 'captions-typed');
  await ann.click('captions-typed', 'typist-appoint', 'captioner-create');
  await ann.scene('caption-settings', 'captioner-link');
  await ann.click('caption-settings-done');
  await ann.scene('caption-input', 'caption-input');
}

async function encrypted(ann: Viewer, { open }: Sites): Promise<void> {
  await ann.open(link(open, newRoom(), 'key=damaged'));
  await ann.scene('damaged-key', 'cannot-encrypt');
  await host(ann, open, `${SILENT}&${newKey()}`);
  await ann.overlay('encrypted', ['encrypted']);
  await ann.run(() => {
    // A chat line shows its time.
    Date.prototype.toISOString = () => {
      if (document.querySelector('.chat-log')) throw new RangeError('on purpose');
      return '';
    };
  });
  await ann.click('chat');
  await ann.fill('chat-input', 'Good morning!');
  await ann.click('chat-send');
  await ann.scene('crashed', 'crashed');
}

export const TOURS = {
  home,
  entrance,
  login,
  dialogs,
  lesson,
  board,
  breakout,
  pupil,
  recording,
  watch,
  questions,
  captions,
  encrypted,
};
