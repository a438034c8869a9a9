/** Announces an overloaded node or device and our own weak connection in a notice above the videos, and the others' to screen readers. */
import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import { Icon } from './icons';
import { nameOrDefault } from '../state/names';

export function Weak({ meeting: { state } }: { meeting: Meeting }) {
  const weak = state.weak.value;
  return (
    <div class="weak-connections" role="status" aria-atomic="false" data-testid="weak">
      {state.nodeOverloaded.value && (
        <p key="node">
          <Icon name="weak" off />
          {t('The server is overloaded: video is reduced or paused, audio continues')}
        </p>
      )}
      {state.relief.value > 0 && (
        <p key="device">
          <Icon name="timer" />
          {t('Your device is overloaded: video is reduced, audio continues')}
        </p>
      )}
      {weak.has(state.endpoint.value) && (
        <p key="own">
          <Icon name="weak" off />
          {t('Your connection is weak: video is reduced or paused, audio continues')}
        </p>
      )}
      {state.participants.value.filter(({ id }) => weak.has(id)).map(({ id, name }) => (
        <p key={id} class="hidden">
          {t('{name} has a weak connection', { name: nameOrDefault(name, id) })}
        </p>
      ))}
    </div>
  );
}
