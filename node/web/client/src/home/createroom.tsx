import { useState } from 'preact/hooks';
import { createRoom } from '../rooms/mine';
import { MAX_TITLE_LENGTH } from '../rooms/model';
import { t } from '../settings/language';
import { Icon } from '../ui/icons';
import { Field, RequestDialog } from './fields';
import type { HomeState } from './state';

export function CreateRoom({ home }: { home: HomeState }) {
  const [title, setTitle] = useState<string | null>(null);
  const create = async (): Promise<void> => home.openMade(await createRoom(home.account.api.peek(), title!.trim()));
  return (
    <>
      <button type="button" class="secondary with-icon" data-testid="create-room" onClick={() => setTitle('')}>
        <Icon name="link" />
        {t('Create a link for later')}
      </button>
      {title !== null && (
        <RequestDialog title={t('Create a link for later')} text={t('You get a room that keeps its links, settings and recordings. Guests wait until you come.')} action={t('Create')} onSubmit={create} onClose={() => setTitle(null)}>
          <Field label={t('Title (optional)')}>
            {(tie) => <input {...tie} data-testid="create-title" dir="auto" autocomplete="off" maxLength={MAX_TITLE_LENGTH} value={title} onInput={({ currentTarget }) => setTitle(currentTarget.value)} />}
          </Field>
          {!home.account.user.value && <p class="note">{t('Without a login, the host link is the only key to the room. Keep a copy of it in a safe place.')}</p>}
        </RequestDialog>
      )}
    </>
  );
}
