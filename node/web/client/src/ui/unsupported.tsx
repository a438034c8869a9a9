import { t } from '../settings/language';
import { branding, Legal } from './branding';

export function Unsupported({ reason }: { reason: string }) {
  return (
    <main class="card">
      <h1>{branding.title}</h1>
      <p role="alert" class="problem" data-testid="unsupported">
        {reason}
      </p>
      <p>{t('Open this link in a current version of Chrome, Edge or Firefox, or in Safari 17 or later.')}</p>
      <Legal />
    </main>
  );
}
