/** A side panel, which replaces the videos on small screens. Only one is open at a time. */
import type { ComponentChildren } from 'preact';
import { Icon } from './icons';
import { t } from '../settings/language';

interface Panel {
  title: string;
  /** CSS class */
  name: string;
  onClose(): void;
  children: ComponentChildren;
}

export function Panel({ title, name, onClose, children }: Panel) {
  // A menu inside the panel handles Escape itself.
  const key = (event: KeyboardEvent): void => {
    if (event.key === 'Escape' && !event.defaultPrevented) onClose();
  };
  return (
    <section class={`panel ${name}`} aria-label={title} onKeyDown={key}>
      <div class="panel-head">
        <h2>{title}</h2>
        <button type="button" class="plain" data-testid="panel-close" aria-label={t('Close')} title={t('Close')} onClick={onClose}>
          <Icon name="close" />
        </button>
      </div>
      {children}
    </section>
  );
}
