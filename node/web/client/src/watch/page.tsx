/** Shows the broadcast, or what stands in its way. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { chunk, prefetch } from '../loading/chunks';
import type { Person } from '../meeting/person';
import { publicTitle, storedName } from '../rooms/name';
import { readTarget } from '../rooms/target';
import { roomTitle } from '../settings/address';
import type { LoginMethods } from '../settings/config';
import { t } from '../settings/language';
import { autoplayBlocked, play, playRefused } from '../ui/autoplay';
import { branding, Legal, Logo } from '../ui/branding';
import { DiagnosticsButton } from '../ui/crash';
import { PasswordLogin } from '../ui/passwordlogin';
import { useWakeLock } from '../ui/wakelock';
import { hasFullScreen, toggleFullScreen } from './fullscreen';
import { StageCover } from './stage';
import type { Phase, Viewer } from './viewer';

const takePart = chunk(() => import('./takepart'));

export const PHASES: Readonly<Record<Exclude<Phase, 'playing'>, string>> = {
  connecting: 'Loading …',
  waiting: 'The broadcast has not begun. It appears here by itself.',
  reconnecting: 'The server cannot be reached. Trying again …',
  ended: 'The broadcast has ended.',
  busy: 'The servers have no room for more viewers. Trying again …',
  blocked: 'Your network does not let audio and video through. Trying again …',
  locked: "This broadcast needs the host's current link for viewers, or the meeting's password if it has no lobby.",
  login: 'Log in to watch this broadcast.',
  forbidden: 'You are not allowed to watch this broadcast.',
  retired: 'This link is no longer valid.',
};

interface Watching {
  viewer: Viewer;
  room: string;
  /** leads back to the prejoin screen, if the viewer has come from a full meeting */
  rejoin?: (() => void) | undefined;
}

export function Watch({ viewer, person, room, login, rejoin }: Watching & { person: Person; login: LoginMethods }) {
  const phase = viewer.phase.value;
  const [stored, setStored] = useState('');
  const lacksTitle = stored === '' && ['waiting', 'locked'].includes(phase);
  useEffect(() => {
    if (!lacksTitle) return;
    void readTarget(storedName(room, window.config), [person.bearer]).then((target) => setStored(target?.title ?? ''));
  }, [lacksTitle]);
  const title = publicTitle(viewer.channel.stage.value?.title || stored || roomTitle(room)) || t('Broadcast');
  useEffect(() => void (document.title = `${title} · ${branding.title}`), [title]);
  // The node that served the page may be gone by the end of a long wait.
  useEffect(() => void ((phase === 'playing' || phase === 'waiting') && prefetch()), [phase]);
  if (room === '') return <Card title={title} text={t('This link is not valid. Check that you have copied all of it.')} />;
  if (phase === 'retired') return <Card title={title} text={t(PHASES.retired)} />;
  if (rejoin && (phase === 'locked' || phase === 'login' || phase === 'forbidden')) {
    return (
      <Card title={title} text={t('You are no longer in the meeting.')}>
        <button type="button" class="primary" data-testid="rejoin" onClick={rejoin}>
          {t('Join again')}
        </button>
      </Card>
    );
  }
  if (phase === 'locked') {
    return (
      <Card title={title} text={t(PHASES.locked)}>
        <PasswordForm viewer={viewer} />
      </Card>
    );
  }
  if (phase === 'login' || phase === 'forbidden') {
    return (
      <Card title={title} text={t(PHASES[phase])}>
        {login.passwords && <PasswordLogin person={person} onDone={() => undefined} />}
        {login.openid.map(({ name, url }) => (
          <a key={url} class="secondary" data-testid="log-in-at" href={`${url}?room=${room}&watch=1`}>
            {t('Log in with {name}', { name })}
          </a>
        ))}
      </Card>
    );
  }
  return <Player viewer={viewer} room={room} rejoin={rejoin} token={person.token} title={title} status={phase === 'playing' ? '' : t(PHASES[phase])} />;
}

function Card({ title, text, children }: { title: string; text: string; children?: ComponentChildren }) {
  return (
    <main class="card">
      <Logo />
      <h1>{title}</h1>
      <p role="alert" data-testid="watch-status">
        {text}
      </p>
      {children}
      <Legal />
    </main>
  );
}

function PasswordForm({ viewer }: { viewer: Viewer }) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    viewer.enterPassword(input.current!.value);
  };
  return (
    <form onSubmit={submit}>
      <label for="password">{t('Password')}</label>
      <input id="password" ref={input} data-testid="password" type="password" autocomplete="off" required />
      {viewer.typed && (
        <p role="alert" class="problem" data-testid="problem">
          {t('The password is incorrect.')}
        </p>
      )}
      <button type="submit" class="primary" data-testid="enter">
        {t('Watch')}
      </button>
    </form>
  );
}

/** Audio has an element of its own: it plays before there is a frame, and the video plays where audio needs a click. */
function Player({ viewer, room, rejoin, token, title, status }: Watching & { token: string; title: string; status: string }) {
  const [tracks, phase, stage] = [viewer.tracks.value, viewer.phase.value, viewer.channel.stage.value];
  const part = stage && phase !== 'ended' ? takePart.loaded.value : undefined;
  const [screen, video, audio] = [useRef<HTMLElement>(null), useRef<HTMLVideoElement>(null), useRef<HTMLAudioElement>(null)];
  const [muted, setMuted] = useState(false);
  useEffect(() => (tracks ? play(video.current!, tracks.video) : undefined), [tracks]);
  useEffect(() => (tracks ? play(audio.current!, tracks.audio) : undefined), [tracks]);
  useWakeLock();
  const silent = muted || autoplayBlocked.value;
  const toggleAudio = (): void => {
    setMuted(!silent);
    playRefused();
  };
  const fullScreen = (): void => toggleFullScreen(screen.current!, video.current!);
  return (
    <main ref={screen} class="watch">
      <video ref={video} muted playsInline aria-label={t('Broadcast')} onDblClick={fullScreen} />
      <audio ref={audio} muted={muted} />
      {stage && phase === 'playing' && <StageCover stage={stage} />}
      {part && <part.Offer viewer={viewer} room={room} token={token} rejoin={rejoin} />}
      <p role="status" class="watch-status" data-testid="watch-status">
        {status}
      </p>
      {part && <part.Lines viewer={viewer} />}
      <div class="row">
        {phase === 'playing' && (
          <span class="recording-mark" data-testid="watch-live">
            LIVE
          </span>
        )}
        <h1 dir="auto">{title}</h1>
        {rejoin && phase !== 'ended' && (
          <small role="status" data-testid="overflow">
            {t('The meeting is full, so you are watching its broadcast.')}
          </small>
        )}
        {rejoin && phase === 'ended' && (
          <button type="button" class="primary compact" data-testid="rejoin" onClick={rejoin}>
            {t('Join again')}
          </button>
        )}
        {part && <part.Buttons viewer={viewer} />}
        <button type="button" class={`${silent ? 'primary' : 'secondary'} compact`} data-testid="watch-audio" onClick={toggleAudio}>
          {silent ? t('Turn audio on') : t('Turn audio off')}
        </button>
        {hasFullScreen() && (
          <button type="button" class="secondary compact" data-testid="full-screen" onClick={fullScreen}>
            {t('Full screen')}
          </button>
        )}
        {(phase === 'blocked' || phase === 'reconnecting') && <DiagnosticsButton />}
        <Legal />
      </div>
      {part && <part.OpenPanel viewer={viewer} title={title} />}
    </main>
  );
}
