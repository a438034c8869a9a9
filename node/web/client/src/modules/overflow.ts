/** Offers moderators a broadcast when the meeting is nearly full, and again when it is full. */
import { computed } from '@preact/signals';
import { t } from '../settings/language';
import type { Broadcast } from './broadcast';
import type { Context } from './context';
import type { Recording } from './recording';

const FULL = 500;
const NEARLY_FULL = 450;

export function offerOverflow(
  { state, room, notices }: Context,
  { broadcast, recording }: { broadcast: Broadcast; recording: Recording },
): void {
  let peak = 0;
  const threshold = computed(() => {
    const mayStart = state.moderator.value && state.room.value === room && !state.encrypted.value;
    const isOffered = mayStart && state.features.value.livestreaming && !recording.active.value.includes('broadcast');
    // A number that wavers must not bring a dismissed notice back.
    peak = isOffered ? Math.max(peak, state.participants.value.length + 1) : 0;
    return [FULL, NEARLY_FULL].find((size) => peak >= size);
  });
  threshold.subscribe((reached) => {
    if (!reached) return notices.dismiss('overflow');
    notices.show({
      topic: 'overflow',
      text: t('A meeting takes {count} people. Start a broadcast so that further people can watch.', { count: FULL }),
      action: { label: t('Start broadcast'), run: () => void broadcast.request('start') },
      duration: Infinity,
    });
  });
}
