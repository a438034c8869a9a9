/** Shows a recording, or why it cannot be shown. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { dateAndTime, details, length, megabytes } from '../ui/format';
import { LoginForm } from '../ui/loginform';
import type { Login } from '../rooms/openid';
import { t } from '../settings/language';
import { branding, Legal, Logo } from '../ui/branding';
import { Problem } from '../ui/problem';
import type { Info, Obstacle, RecordingFiles, VideoFile } from './api';
import { useDownloads } from './downloads';
import { candidates, Source, thisBrowser, type Browser } from './source';
import { Video } from './video';
import type { Viewing } from './viewing';

export const OBSTACLES: Readonly<Record<Obstacle, string>> = {
  recording: 'The meeting is still being recorded. The video appears here when the recording ends.',
  storing: 'The recording is being saved. The video appears here in a moment.',
  unreachable: 'The server that has this recording cannot be reached. Trying again …',
  invalid: 'This link is not valid. Check that you have copied all of it.',
  expired: 'This link has expired. Ask the person who shared it for a new one.',
  login: 'Log in to watch this recording.',
  deleted: 'This recording has been deleted, or does not exist.',
};

export function Playback({ viewing, login }: { viewing: Viewing; login: Login }) {
  const found = viewing.found.value;
  const info = typeof found === 'string' ? null : found;
  const title = info?.title ? t('Recording of {room}', { room: info.title }) : t('Recording');
  useEffect(() => void (document.title = `${title} · ${branding.title}`), [title]);
  return (
    <main class={`card${info ? ' playback' : ''}`}>
      <Logo />
      <h1>{title}</h1>
      <p role="status" data-testid="playback-status">
        {found === null ? t('Loading …') : typeof found === 'string' ? t(OBSTACLES[found]) : details(dateAndTime(found.started), length(found.seconds))}
      </p>
      {found === 'login' && (
        <>
          <Problem text={viewing.problem.value} />
          <LoginForm account={viewing.account} login={login} onDone={() => void viewing.open()} />
        </>
      )}
      {info && info.copies.length > 1 && <Copies viewing={viewing} copies={info.copies} />}
      {info && <Ready key={viewing.files.copy} files={viewing.files} info={info} shared={viewing.shared} />}
      <Legal />
    </main>
  );
}

function Copies({ viewing, copies }: { viewing: Viewing; copies: readonly string[] }) {
  const shown = viewing.files.copy || copies[0];
  return (
    <>
      <p>{t('This recording has several versions. Each may have something that the others missed.')}</p>
      <div class="row">
        {copies.map((copy, index) => (
          <button key={copy} type="button" class={copy === shown ? 'primary' : 'secondary'} data-testid="playback-copy" aria-pressed={copy === shown} onClick={() => void viewing.choose(copy)}>
            {t('Version {number}', { number: index + 1 })}
          </button>
        ))}
      </div>
    </>
  );
}

/** @param shared whether the files are those of the link in the address bar */
export function Ready({ files, info, shared = true, browser = thisBrowser() }: { files: RecordingFiles; info: Info; shared?: boolean; browser?: Browser }) {
  const [problem, setProblem] = useState('');
  /** The link may have expired since the page was loaded. */
  const fail = async (otherwise: string): Promise<void> => {
    const found = await files.look();
    setProblem((found === 'expired' && shared) || found === 'deleted' ? t(OBSTACLES[found]) : otherwise);
  };
  const source = useMemo(() => new Source(files, info, browser, () => void fail(t('The video cannot be played. Reload the page, or download it.'))), [files, info]);
  useEffect(() => {
    void source.open();
    return () => source.close();
  }, [source]);
  const downloads = useDownloads(() => setProblem(''), fail);
  const [best] = candidates(info, browser);
  const download = (name: string, file: VideoFile, text: string) => (
    <button type="button" class={file === best ? 'primary' : 'secondary'} data-testid={`download-${name}`} aria-disabled={downloads.has(file)} onClick={() => downloads.start(files, file)}>
      {text}
    </button>
  );
  const expires = shared ? dateAndTime(info.expires) : '';
  return (
    <>
      {expires !== '' && <p>{t('This link works until {time}.', { time: expires })}</p>}
      <Video files={files} source={source} />
      <Problem text={problem} />
      <p role="status" data-testid="playback-wait">
        {source.waiting.value || downloads.waiting ? t('The video is being prepared, which can take as long as the meeting did. Keep this page open.') : ''}
      </p>
      <div class="row">
        {source.hasShortcut && (
          <button type="button" class="secondary" data-testid="play-webm" onClick={() => void source.takeShortcut()}>
            {t('Play the WebM now')}
          </button>
        )}
        {download('webm', 'video.webm', info.converted ? t('Download WebM') : t('Download WebM ({size})', { size: megabytes(info.bytes) }))}
        {info.mp4 && download('mp4', 'video.mp4', info.grid ? t('Download MP4: speaker and slides') : t('Download MP4'))}
        {info.grid && download('grid', 'video.mp4?layout=grid', t('Download MP4: grid'))}
      </div>
    </>
  );
}
