/** Shows a recording, or why it cannot be shown. */
import { useEffect, useState } from 'preact/hooks';
import { dateAndTime, details, length, megabytes } from '../home/format';
import { LoginForm } from '../home/loginform';
import type { Login } from '../rooms/openid';
import { roomTitle } from '../settings/address';
import { t } from '../settings/language';
import { branding, Legal, Logo } from '../ui/branding';
import { Problem } from '../ui/problem';
import type { Info, Obstacle, RecordingFiles } from './api';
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
  const title = info ? t('Recording of {room}', { room: roomTitle(info.room) }) : t('Recording');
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
      {info && <Ready files={viewing.files} info={info} shared={viewing.shared} />}
      <Legal />
    </main>
  );
}

/** @param shared whether the files are those of the link in the address bar */
export function Ready({ files, info, shared = true }: { files: RecordingFiles; info: Info; shared?: boolean }) {
  const [problem, setProblem] = useState('');
  const [exporting, setExporting] = useState(false);
  /** The link may have expired since the page was loaded. */
  const fail = async (otherwise: string): Promise<void> => {
    const found = await files.look();
    setProblem((found === 'expired' && shared) || found === 'deleted' ? t(OBSTACLES[found]) : otherwise);
  };
  const downloadMP4 = async (): Promise<void> => {
    if (exporting) return;
    setProblem('');
    setExporting(true);
    if (await files.exportMP4()) Object.assign(document.createElement('a'), { href: `${files.url('video.mp4')}?download`, download: '' }).click();
    else await fail(t('The MP4 could not be made. Try again later, or download the WebM.'));
    setExporting(false);
  };
  const expires = shared ? dateAndTime(info.expires) : '';
  return (
    <>
      <Video files={files} onError={() => void fail(t('The video cannot be played. Reload the page, or download it.'))}>
        <Problem text={problem} />
        <div class="row">
          <a class="primary" data-testid="download-webm" href={`${files.url('video.webm')}?download`} download>
            {t('Download WebM ({size})', { size: megabytes(info.bytes) })}
          </a>
          {info.mp4 && (
            <button type="button" class="secondary" data-testid="download-mp4" aria-disabled={exporting} onClick={() => void downloadMP4()}>
              {t('Download MP4')}
            </button>
          )}
        </div>
        <p role="status">{exporting ? t('The MP4 is being made, which can take as long as the meeting did. Keep this page open.') : ''}</p>
      </Video>
      {expires !== '' && <p>{t('This link works until {time}.', { time: expires })}</p>}
    </>
  );
}
