/** Makes and shows links to a recording. */
import { useRef, useState } from 'preact/hooks';
import type { Held } from '../rooms/listing';
import type { OwnedRecording } from '../rooms/model';
import { shareRecording, type SharedLink } from '../rooms/owned';
import { t } from '../settings/language';
import { CopyLink } from '../ui/copylink';
import { Dialog } from '../ui/dialog';
import { playerOf } from './addresses';
import { Check, RequestDialog } from './fields';
import { Lifetime } from './lifetime';
import { dateAndTime } from '../ui/format';

export function ShareDialog({ held: { item, api }, onClose }: { held: Held<OwnedRecording>; onClose(): void }) {
  const [revoke, setRevoke] = useState(false);
  const [seconds, setSeconds] = useState<number>();
  const made = useRef<SharedLink | null>(null);
  const [link, setLink] = useState<SharedLink | null>(null);
  if (link) return <LinkDialog token={link.token} expires={link.expires} onClose={onClose} />;
  return (
    <RequestDialog
      title={t('Share the recording')}
      text={item.need_login ? t('Whoever has the link must log in to watch.') : t('Anyone with the link can watch the recording.')}
      action={t('Create link')}
      onSubmit={async () => (made.current = await shareRecording(api, item.id, revoke, seconds))}
      onClose={() => (made.current ? setLink(made.current) : onClose())}
    >
      {item.max_link_seconds > 0 && <Lifetime of={item} seconds={seconds ?? item.link_seconds} onChange={setSeconds} />}
      <Check name="share-revoke" label={t('End all earlier links to this recording')} on={revoke} onChange={setRevoke} />
    </RequestDialog>
  );
}

export function LinkDialog({ token, expires, onClose }: { token: string; expires: Date; onClose(): void }) {
  const time = dateAndTime(expires);
  return (
    <Dialog title={t('Share the recording')} onClose={onClose} backCloses={false}>
      <CopyLink name="share" label={time === '' ? t('Anyone with the link can watch the recording.') : t('This link works until {time}.', { time })} url={playerOf(token, true)} />
      <button type="button" class="secondary" data-testid="share-done" onClick={onClose}>
        {t('Done')}
      </button>
    </Dialog>
  );
}
