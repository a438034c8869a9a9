import type { Host } from '../embed/host';
import type { Meeting } from '../meeting/meeting';
import { base } from '../settings/basepath';
import { Legal } from './branding';
import { useAutofocus } from './focus';
import { LinkList } from './recording';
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
      {!removed && (
        <button type="button" class="primary" data-testid="rejoin" ref={first} onClick={() => location.reload()}>
          {t('Join again')}
        </button>
      )}
      {!host && <a ref={home} href={new URL(meeting.config.tenant ? '..' : '.', base()).href}>{t('Start page')}</a>}
      {host && !left && (
        <button type="button" class="secondary" data-testid="close" ref={close} onClick={() => host.emit('video-ready-to-close')}>
          {t('Close')}
        </button>
      )}
      <Legal />
    </main>
  );
}
