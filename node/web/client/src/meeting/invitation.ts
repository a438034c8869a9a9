/**
 * The node invites whoever has company to a media session, at once. When no sound and picture come the page says so, and while there is
 * no invitation it asks: by joining the room once more, which changes nothing for the others, and at last by a new stream.
 */
import { computed, effect } from '@preact/signals';
import type { State } from './state';

/** After that it is said that we wait, and asked. */
export const LATE_AFTER = 5_000;
/** until it is asked again: a node holds back an invitation to who had many for up to 10 s */
export const RETRY_DELAY = 12_000;
/** Then a new stream is tried. */
export const MAX_RETRIES = 3;
const RETRY_DELAY_MAX = 120_000;

export interface InvitationRetry {
  /** Joins the room once more. */
  ask(): void;
  /** Begins with a new stream. */
  restart(): void;
}

/** @returns what ends it */
export function awaitInvitation(state: State, { ask, restart }: InvitationRetry): () => void {
  const waits = computed(
    () =>
      state.phase.value === 'joined' &&
      !state.reconnecting.value &&
      state.participants.value.some(({ id }) => !state.lost.value.has(id)) &&
      state.session.value !== 'connected',
  );
  const uninvited = computed(() => waits.value && state.session.value === 'none');
  let pause = RETRY_DELAY;
  const ends = [
    effect(() => {
      if (!waits.value) return;
      const timer = setTimeout(() => (state.late.value = true), LATE_AFTER);
      return () => {
        clearTimeout(timer);
        state.late.value = false;
      };
    }),
    effect(() => {
      if (!uninvited.value) return;
      let asked = 0;
      const next = (): void => {
        if (asked++ < MAX_RETRIES) {
          timer = setTimeout(next, pause);
          ask();
        } else {
          pause = Math.min(pause * 2, RETRY_DELAY_MAX);
          restart();
        }
      };
      let timer = setTimeout(next, LATE_AFTER);
      return () => clearTimeout(timer);
    }),
    effect(() => {
      if (state.session.value === 'connected') pause = RETRY_DELAY;
    }),
  ];
  return () => ends.forEach((end) => end());
}
