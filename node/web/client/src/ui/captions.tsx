/** The places where captions appear in a meeting. The views load on demand. */
import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import { lazy } from './lazy';

const Band = lazy(async () => (await import('./captionpanel')).Band);
const Download = lazy(async () => (await import('./captionpanel')).TranscriptDownload);

/** It stays for as long as speech goes to a speech server, also if the user has hidden the lines. */
export function CaptionsMark({ meeting }: { meeting: Meeting }) {
  if (!meeting.modules.captions.automatic.value) return null;
  const label = t('Automatic captions are on.');
  return (
    <span class="recording-mark captions-mark" data-testid="captions-mark" role="img" aria-label={label} title={label}>
      CC
    </span>
  );
}

export function CaptionBand({ meeting }: { meeting: Meeting }) {
  return meeting.modules.captions.running.value ? <Band meeting={meeting} /> : null;
}

export function LastTranscript({ meeting }: { meeting: Meeting }) {
  return meeting.modules.captions.session.value?.log.latest.value ? <Download meeting={meeting} /> : null;
}
