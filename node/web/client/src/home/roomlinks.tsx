/** A room's links and keys, and their replacement. */
import { useState } from 'preact/hooks';
import { hold, replaceKeys } from '../rooms/mine';
import type { Revocable } from '../rooms/model';
import { t } from '../settings/language';
import { CopyLink } from '../ui/copylink';
import { CopyDialIn } from '../ui/dialin';
import { forSharing } from './addresses';
import { Check, RequestDialog } from './fields';
import type { RoomView } from './roomview';
import { Section } from './section';

type Link = 'guest' | Revocable;

function replacement(link: Link): { title: string; text: string } {
  switch (link) {
    case 'guest':
      return { title: t('Replace the link for guests'), text: t('The room gets a new generated name. This changes all of its links, and invitations that you have sent no longer lead to it.') };
    case 'host':
      return { title: t('Replace the host link'), text: t('Whoever has the old link is no longer a host, and is removed from a running meeting.') };
    case 'viewer':
      return { title: t('Replace the link for viewers'), text: t('The old link no longer lets viewers skip the lobby or a password.') };
    case 'stream':
      return { title: t('Replace the stream key'), text: t('Encoders with the old key are disconnected.') };
    case 'all':
      return {
        title: t('Replace all keys'),
        text: t('The host link, the link for viewers, the stream key and the telephone PIN stop working. Links for guests and to recordings stay.'),
      };
  }
}

export function RoomLinks({ held, onChange }: RoomView) {
  const { links, keys, role, owner, dial_in: dialIn } = held.item;
  const [replacing, setReplacing] = useState<Link | null>(null);
  const replace = (link: Link) =>
    role === 'owner' && (
      <button type="button" class="secondary" data-testid={`replace-${link}`} aria-label={replacement(link).title} onClick={() => setReplacing(link)}>
        {t('Replace')}
      </button>
    );
  return (
    <Section name="room-links" title={t('Links to this room')}>
      <CopyLink name="guest" label={t('Link for guests')} url={forSharing(links.guest)}>
        {replace('guest')}
      </CopyLink>
      {dialIn && <CopyDialIn dialIn={dialIn} />}
      {links.host !== '' && (
        <CopyLink name="host" label={t('Host link. Whoever has it hosts the meetings.')} url={forSharing(links.host)} secret quiet>
          {replace('host')}
        </CopyLink>
      )}
      {links.host !== '' && owner === '' && (
        <p class="note" data-testid="only-key">
          {t('Without a login, the host link is the only key to the room. Keep a copy of it in a safe place.')}
        </p>
      )}
      {links.viewer !== '' && (
        <CopyLink name="watch" label={t('Link for viewers. It needs no password and skips the lobby.')} url={forSharing(links.viewer)} quiet>
          {replace('viewer')}
        </CopyLink>
      )}
      {links.whip !== '' && (
        <>
          <h3>{t('Send from an encoder, such as OBS')}</h3>
          <CopyLink name="whip" label={t('WHIP address')} url={forSharing(links.whip)} quiet />
          <CopyLink name="stream-key" label={t('Stream key (bearer token)')} url={keys.stream} action={t('Copy key')} secret quiet>
            {replace('stream')}
          </CopyLink>
        </>
      )}
      {role === 'owner' && (
        <p>
          <button type="button" class="secondary" data-testid="replace-all-keys" onClick={() => setReplacing('all')}>
            {t('Replace all keys')}
          </button>
        </p>
      )}
      {replacing && <Replace link={replacing} held={held} onChange={onChange} onClose={() => setReplacing(null)} />}
    </Section>
  );
}

function Replace({ link, held, onChange, onClose }: RoomView & { link: Link; onClose(): void }) {
  const { item: room, api } = held;
  const [all, setAll] = useState(true);
  const replace = async (): Promise<void> => {
    if (link === 'guest') onChange(hold(api, await api.changeRoom(room.id, { name: '' })));
    else onChange(await replaceKeys(held, link === 'host' && all ? ['host', 'viewer', 'stream'] : [link]));
  };
  return (
    <RequestDialog {...replacement(link)} action={t('Replace')} onSubmit={replace} onClose={onClose}>
      {link === 'host' && <Check name="replace-all" label={t('Also replace the link for viewers and the stream key, which hosts can see')} on={all} onChange={setAll} />}
      {room.owner === '' && (link === 'host' || link === 'guest' || link === 'all') && <p class="note">{t('Your copy of the host link stops working. Keep a copy of the new one.')}</p>}
    </RequestDialog>
  );
}
