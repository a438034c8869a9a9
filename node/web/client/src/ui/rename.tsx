/** The dialog in which the user changes their display name. */
import { useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import { Dialog } from './dialog';

export function Rename({ meeting, onClose }: { meeting: Meeting; onClose(): void }) {
  const [typed, setTyped] = useState(meeting.state.displayName.peek());
  const submit = (event: Event): void => {
    event.preventDefault();
    meeting.self.rename(typed);
    onClose();
  };
  return (
    <Dialog title={t('Change your name')} onClose={onClose}>
      <form onSubmit={submit}>
        <label for="rename">{t('Your name')}</label>
        <input id="rename" data-testid="rename" dir="auto" value={typed} onInput={({ currentTarget }) => setTyped(currentTarget.value)} autocomplete="name" maxLength={80} />
        <div class="row">
          <button type="submit" class="primary" data-testid="rename-save">
            {t('Save')}
          </button>
          <button type="button" class="secondary" onClick={onClose}>
            {t('Cancel')}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
