import { remember } from '../settings/storage';

/** Forgets what the browser's next user must not find after a logout. Host keys stay: they belong to no login, and may be the only copy. */
export function forgetTraces(): void {
  for (const what of ['seats', 'recent', 'recordingLinks'] as const) remember(what, '');
}
