import type { Meeting } from '../meeting/meeting';
import { base } from '../settings/basepath';
import { Legal } from './branding';
import { useAutofocus } from './focus';
import { t } from '../settings/language';

export function Ended({ meeting, title }: { meeting: Meeting; title: string }) {
  const removed = meeting.state.removed.value;
  const first = useAutofocus<HTMLButtonElement>();
  const home = useAutofocus<HTMLAnchorElement>(removed);
  const left = meeting.state.phase.value === 'left';
  return (
    <main class="card">
      <h1>{title}</h1>
      <p role="status" data-testid="ending">
        {left ? t('You left the meeting.') : meeting.state.ending.value}
      </p>
      {!removed && (
        <button type="button" class="primary" data-testid="rejoin" ref={first} onClick={() => location.reload()}>
          {t('Join again')}
        </button>
      )}
      <a ref={home} href={new URL(meeting.config.tenant ? '..' : '.', base()).href}>{t('Start page')}</a>
      <Legal />
    </main>
  );
}
