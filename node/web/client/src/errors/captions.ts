import { t } from '../settings/language';
import type { Texts } from './texts';

/** Why automatic captions cannot start. */
export const CAPTIONS = {
  captions_encrypted: () => t('An encrypted meeting can have typed captions only.'),
  captions_not_offered: () => t('This server has no speech recognition, so captions must be typed.'),
} satisfies Texts;
