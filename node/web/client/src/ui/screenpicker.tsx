/** The dialog that offers screens and windows in Jitsi's desktop app. */
import type { ScreenPicker as Picker } from '../embed/screenpicker';
import { t } from '../settings/language';
import { Dialog } from './dialog';

export function ScreenPicker({ picker }: { picker: Picker }) {
  const sources = picker.sources.value;
  if (!sources) return null;
  const cancel = (): void => picker.choose(undefined);
  return (
    <Dialog title={t('What do you want to share?')} name="screen-picker" onClose={cancel}>
      {sources.map((source) => (
        <button key={source.id} type="button" class="secondary" data-testid="screen-source" onClick={() => picker.choose(source)}>
          {source.thumbnail.startsWith('data:') && <img src={source.thumbnail} alt="" />}
          <bdi>{source.name}</bdi>
        </button>
      ))}
      <button type="button" class="secondary" data-testid="screen-cancel" onClick={cancel}>
        {t('Cancel')}
      </button>
    </Dialog>
  );
}
