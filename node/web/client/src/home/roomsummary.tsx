/** What the list and a room's page both say of a room. */
import type { Held } from '../rooms/listing';
import { keyOf } from '../rooms/mine';
import type { StoredRoom } from '../rooms/model';
import { t } from '../settings/language';
import { label } from '../xmpp/json';

export function titleOf({ title, name }: Pick<StoredRoom, 'title' | 'name'>): string {
  return label(title, title.length) || name;
}

export function Marks({ held }: { held: Held<StoredRoom> }) {
  const { role, state, doubts } = held.item;
  return (
    <>
      {role === 'co_host' && <span class="tag">{t('Co-host')}</span>}
      {keyOf(held) !== '' && <span class="tag">{t('Host link')}</span>}
      {state === 'displaced' && <span class="tag urgent">{t('Needs a new name')}</span>}
      {state === 'expired' && <span class="tag urgent">{t('Expired')}</span>}
      {role === 'owner' && doubts.length > 0 && <span class="tag urgent">{t('Check the co-hosts')}</span>}
    </>
  );
}
