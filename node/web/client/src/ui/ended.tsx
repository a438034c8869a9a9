import { useEffect, useState } from 'preact/hooks';
import type { Host } from '../embed/host';
import type { Meeting } from '../meeting/meeting';
import { AttendanceButton } from './attendance';
import { Legal } from './branding';
import { LastTranscript } from './captions';
import { DiagnosticsButton } from './crash';
import { ChatDownload } from './chatdownload';
import { useAutofocus } from './focus';
import { LinkList } from './recording';
import { SessionId } from './sessionid';
import { StartLink, startPage } from './startlink';
import { t } from '../settings/language';

/** @param host the site that embeds the page, which is told when the user has read why the meeting ended */
export function Ended({ meeting, title, host }: { meeting: Meeting; title: string; host: Host | null }) {
  const removed = meeting.state.removed.value;
  const first = useAutofocus<HTMLButtonElement>();
  const home = useAutofocus<HTMLAnchorElement>(removed);
  const close = useAutofocus<HTMLButtonElement>(removed);
  const left = meeting.state.phase.value === 'left';
  return (
    <main class="card">
      <h1>{title}</h1>
      <p role="status" data-testid="ending">
        {left ? t('You left the meeting.') : meeting.state.ending.value}
      </p>
      <LinkList links={meeting.modules.recording.links} />
      {!host && <Whereabouts meeting={meeting} />}
      {meeting.modules.attendance.last.value && <AttendanceButton meeting={meeting} />}
      <ChatDownload meeting={meeting} />
      <LastTranscript meeting={meeting} />
      {!removed && (
        <button type="button" class="primary" data-testid="rejoin" ref={first} onClick={() => location.reload()}>
          {t('Join again')}
        </button>
      )}
      {!host && <a ref={home} data-testid="start" href={startPage(meeting.config)}>{t('Start page')}</a>}
      {host && !left && (
        <button type="button" class="secondary" data-testid="close" ref={close} onClick={() => host.emit('video-ready-to-close')}>
          {t('Close')}
        </button>
      )}
      {!left && !removed && <DiagnosticsButton />}
      <SessionId state={meeting.state} />
      <Legal />
    </main>
  );
}

/** Says where the meeting's recordings can be found later. */
function Whereabouts({ meeting }: { meeting: Meeting }) {
  const links = meeting.modules.recording.links.all.value;
  const [place, setPlace] = useState<'' | 'owned' | 'browser' | 'unknown'>('');
  useEffect(() => {
    if (links.length === 0) return;
    Promise.all(links.map(({ id }) => meeting.stored.owns(id))).then(
      (owned) => setPlace(owned.every(Boolean) ? 'owned' : 'browser'),
      () => setPlace('unknown'),
    );
  }, [meeting, links]);
  if (place === '') return null;
  const texts = {
    owned: t('You find the recording on the start page, under My recordings.'),
    browser: t('This browser has the only copy of the link, and lists it on the start page. Copy it to keep it safe.'),
    unknown: t('This browser lists the link on the start page. Copy it to keep it safe.'),
  };
  return (
    <>
      <p role="status" data-testid="recording-place" data-place={place}>
        {texts[place]}
      </p>
      {place === 'owned' && (
        <StartLink meeting={meeting} name="my-recordings">
          {t('My recordings')}
        </StartLink>
      )}
    </>
  );
}
