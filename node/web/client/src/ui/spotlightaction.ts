import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import type { Action } from './menu';

/** Returns the menu's item for a video, while anything shows the stage or a video is chosen. */
export function spotlighting({ modules: { spotlight, recording } }: Meeting, source: string): Action[] {
  const chosen = spotlight.source.value;
  if (!spotlight.mayChoose || (chosen === '' && recording.active.value.length === 0)) return [];
  if (chosen === source)
    return [
      { name: 'unspotlight', label: t('Choose automatically for viewers'), act: () => void spotlight.choose('') },
    ];
  return [{ name: 'spotlight', label: t('Show to viewers'), act: () => void spotlight.choose(source) }];
}
