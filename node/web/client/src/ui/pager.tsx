/** The buttons that turn the pages of tiles. */
import type { Gallery } from '../meeting/gallery';
import { t } from '../settings/language';
import { Icon } from './icons';
import { placeStyle } from './place';

export function Pager({ gallery }: { gallery: Gallery }) {
  const pager = gallery.pager.value;
  if (!pager) return null;
  const button = (name: 'previous' | 'next', label: string, pages: number) => (
    <button type="button" class="plain" data-testid={`page-${name}`} aria-label={label} title={label} onClick={() => gallery.turn(pages)}>
      <Icon name={name} />
    </button>
  );
  return (
    <nav class="pager placed" style={placeStyle(pager.place)} aria-label={t('Pages of videos')}>
      {button('previous', t('Previous page'), -1)}
      <span role="status" data-testid="page">
        {t('{page} of {count}', { page: pager.index + 1, count: pager.count })}
      </span>
      {button('next', t('Next page'), 1)}
    </nav>
  );
}
