import type { Meeting } from '../meeting/meeting';

/** Says why the user's host link does not work. Renders nothing otherwise. */
export function HostLinkProblem({ meeting }: { meeting: Meeting }) {
  const problem = meeting.stored.problem.value;
  if (problem === '') return null;
  return (
    <p role="alert" class="problem" data-testid="host-link-problem">
      {problem}
    </p>
  );
}
