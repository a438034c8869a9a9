/** The full-screen button for the large video, in browsers that support it. */
import type { RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Place } from './grid';
import { Icon } from './icons';
import { t } from '../settings/language';

interface FullScreen {
  stage: RefObject<HTMLElement | null>;
  /** position of the video that the button overlays */
  place: Place | undefined;
}

export function FullScreen({ stage, place }: FullScreen) {
  const [full, setFull] = useState(false);
  useEffect(() => {
    const changed = (): void => setFull(document.fullscreenElement !== null);
    document.addEventListener('fullscreenchange', changed);
    return () => {
      document.removeEventListener('fullscreenchange', changed);
      // No video is large any more.
      if (document.fullscreenElement) void document.exitFullscreen();
    };
  }, []);
  if (!globalThis.document?.fullscreenEnabled || !place) return null;
  return (
    <button
      type="button"
      class="round full-screen"
      data-testid="full-screen"
      style={{ '--left': `${place.left}px`, '--top': `${place.top}px` }}
      aria-label={t('Full screen')}
      title={t('Full screen')}
      aria-pressed={full}
      onClick={() => void (full ? document.exitFullscreen() : stage.current?.requestFullscreen())}
    >
      <Icon name="expand" />
    </button>
  );
}
