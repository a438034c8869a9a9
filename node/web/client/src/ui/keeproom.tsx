/** The dialog in which a moderator keeps the running meeting as a stored room. */
import { useId, useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { ApiError } from '../rooms/api';
import { explainFailure } from '../rooms/failures';
import { MAX_TITLE_LENGTH, type StoredRoom } from '../rooms/model';
import { underBase } from '../settings/basepath';
import { publicTitle } from '../rooms/name';
import { t } from '../settings/language';
import { withSecret } from '../settings/secret';
import { CopyLink } from './copylink';
import { Dialog } from './dialog';
import { useAutofocus } from './focus';
import { Problem } from './problem';
import { StartLink, startPage } from './startlink';

export function KeepRoom({ meeting, onClose }: { meeting: Meeting; onClose(): void }) {
  const [room, setRoom] = useState<StoredRoom | null>(null);
  return (
    <Dialog title={room ? t('The room is kept') : t('Keep this room')} name="keep" onClose={onClose}>
      {room ? <KeptRoom meeting={meeting} room={room} onClose={onClose} /> : <KeepForm meeting={meeting} onKept={setRoom} onClose={onClose} />}
    </Dialog>
  );
}

function KeepForm({ meeting, onKept, onClose }: { meeting: Meeting; onKept(room: StoredRoom): void; onClose(): void }) {
  const id = useId();
  const [title, setTitle] = useState(publicTitle(meeting.title.peek()));
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    setProblem('');
    try {
      onKept(await meeting.stored.keep({ title: title.trim(), ...meeting.modules.rules() }));
    } catch (error) {
      setProblem(error instanceof ApiError && error.code === 'name_taken' ? t('Somebody has already kept this room.') : explainFailure(error));
      setBusy(false);
    }
  };
  return (
    <>
      <p>{t('The link stays yours. Later meetings wait for a host, and start with the lobby and the host controls as they are now.')}</p>
      <p>{t('A password is not kept.')}</p>
      {meeting.encryption && <p>{t('The encryption key is not kept either. It stays in the link.')}</p>}
      <form onSubmit={(event) => void submit(event)}>
        <label for={id}>{t('Title')}</label>
        <input id={id} data-testid="keep-title" dir="auto" autocomplete="off" maxLength={MAX_TITLE_LENGTH} value={title} onInput={({ currentTarget }) => setTitle(currentTarget.value)} />
        <Problem text={problem} />
        <div class="row">
          <button type="submit" class="primary" data-testid="keep-submit" aria-busy={busy}>
            {t('Keep this room')}
          </button>
          <button type="button" class="secondary" data-testid="keep-cancel" onClick={onClose}>
            {t('Cancel')}
          </button>
        </div>
      </form>
    </>
  );
}

export function KeptRoom({ meeting, room, onClose }: { meeting: Meeting; room: StoredRoom; onClose(): void }) {
  const { encryption } = meeting;
  const first = useAutofocus<HTMLParagraphElement>();
  const whole = (given: string): string => {
    const link = underBase(new URL(startPage(meeting.config)), given);
    return encryption ? withSecret(link, encryption.secret) : link;
  };
  return (
    <>
      <p ref={first} tabIndex={-1}>
        {room.owner === '' ? t('Save the host link: whoever has it owns the room. This browser remembers it.') : t('You find the room on the start page when you are logged in.')}
      </p>
      {encryption && <p>{t('Copy the links now. Those on the page of the room lack the encryption key.')}</p>}
      {room.links.guest !== '' && <CopyLink name="kept-guest" label={t('Link for guests')} url={whole(room.links.guest)} />}
      {room.links.host !== '' && <CopyLink name="kept-host" label={t('Link for hosts')} url={whole(room.links.host)} secret />}
      <div class="row">
        <StartLink meeting={meeting} name="kept-settings" room={room.id}>
          {t('Room settings')}
        </StartLink>
        <button type="button" class="secondary" data-testid="kept-done" onClick={onClose}>
          {t('Close')}
        </button>
      </div>
    </>
  );
}
