/** The screen for a path that cannot be a meeting. */
import { base } from '../settings/basepath';
import { t } from '../settings/language';

export function NotFound() {
  return (
    <main class="card">
      <h1>{t('There is no meeting here')}</h1>
      <p>{t('Check the link, or go to the start page.')}</p>
      <a class="primary" data-testid="start" href={base().href}>
        {t('Start page')}
      </a>
    </main>
  );
}
