/** What a room's owner should know about its co-hosts. */
import type { CoHostDoubt, StoredRoom } from '../rooms/model';
import { t } from '../settings/language';

/** @param edited the co-hosts that are about to be saved */
export function CoHostNotes({ room, edited }: { room: StoredRoom; edited: readonly string[] }) {
  const doubts = room.doubts.filter(({ handle }) => edited.includes(handle));
  const removes = room.co_hosts.some((handle) => !edited.includes(handle));
  return (
    <div role="status">
      {doubts.map((doubt) => (
        <p key={doubt.handle} class="problem" data-testid="co-host-doubt">
          {explain(doubt)}
        </p>
      ))}
      {removes && (
        <p class="note" data-testid="co-host-removal">
          {t('Removing a co-host replaces the stream key and the link for viewers.')}
        </p>
      )}
    </div>
  );
}

function explain({ handle, key, doubt, others }: CoHostDoubt): string {
  const names = others.join(', ');
  switch (doubt) {
    case 'unknown':
      return t('Nobody is known as “{handle}” yet. Check the spelling.', { handle });
    case 'namesake':
      return t('“{handle}” means {key}. For somebody else, write: {names}', { handle, key, names });
    case 'ambiguous':
      return t('“{handle}” is ambiguous and has no effect. Write one of these: {names}', { handle, names });
    case 'denied':
      return t('“{handle}” may not host here and has no role, but still knows the keys until removed.', { handle });
    case 'nobody':
      return t('Nobody can log in as “{handle}”.', { handle });
  }
}
