import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';

/** Says why the user's link does not work. Renders nothing otherwise. */
export function HostLinkProblem({ meeting }: { meeting: Meeting }) {
  const { stored, state } = meeting;
  // After a join, the room's answer is more recent.
  const isRetired = stored.retired.value && state.phase.value === 'ready';
  const problem = stored.problem.value || (isRetired ? t('This link is no longer valid.') : '');
  if (problem === '') return null;
  return (
    <p role="alert" class="problem" data-testid="host-link-problem">
      {problem}
    </p>
  );
}
