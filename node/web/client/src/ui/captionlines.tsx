/** The two lines of captions below the video, in meetings and on the watch page. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { size } from '../captions/display';
import { speakerName, type Caption, type CaptionLog } from '../captions/log';
import { t } from '../settings/language';

interface CaptionLines {
  log: CaptionLog;
  /** what is not captioned, and why */
  problems?: readonly string[];
  /** buttons */
  children?: ComponentChildren;
}

/** The height is fixed, so that the videos do not move with the speech. */
export function CaptionLines({ log, problems = [], children }: CaptionLines) {
  return (
    <section class="caption-band" data-testid="caption-band" data-size={size.value} aria-label={t('Live captions')}>
      <div class="caption-lines" aria-hidden="true">
        <div>
          {log.lines.value.map((caption) => (
            <p key={caption.id} data-testid="caption-line" data-from={caption.from}>
              <bdi class="caption-name">{speakerName(caption)}</bdi>
              <CaptionText caption={caption} />
            </p>
          ))}
        </div>
      </div>
      {children}
      <p role="status" class="caption-problems" data-testid="caption-problems">
        {problems.join(' ')}
      </p>
    </section>
  );
}

export function CaptionText({ caption: { text, language, interim, gap } }: { caption: Caption }) {
  if (gap) {
    return (
      <span class="caption-gap" data-testid="caption-gap">
        {t('Some speech is missing here.')}
      </span>
    );
  }
  return (
    <span
      class="caption-text"
      data-testid="caption-text"
      data-interim={interim || undefined}
      dir="auto"
      lang={language || undefined}
    >
      {text}
    </span>
  );
}

/**
 * Screen readers get each caption once, when it is final.
 * @param own endpoint id of the user, whose words would be read back into the microphone
 */
export function CaptionAnnouncements({ log, own }: { log: CaptionLog; own?: string }) {
  const [earlier] = useState(() => log.finals.peek());
  const news = log.finals.value.filter((caption) => caption.from !== own && !earlier.includes(caption));
  return (
    <div class="hidden" role="log" aria-live="polite" aria-label={t('Live captions')} data-testid="captions-told">
      {news.map((caption) => (
        <p key={caption.id}>
          <bdi>{speakerName(caption)}</bdi>: <CaptionText caption={caption} />
        </p>
      ))}
    </div>
  );
}
