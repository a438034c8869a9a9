/**
 * Full screen shows only the large videos, with the toolbar and the notices over them. An iPhone has no Fullscreen API,
 * so there the videos fill the browser's window instead.
 */
import { useEffect, useState } from 'preact/hooks';
import type { Place } from '../layout/grid';
import type { Gallery } from '../meeting/gallery';
import { t } from '../settings/language';
import { useBack } from './back';
import { Icon } from './icons';
import { placeStyle } from './place';

/** The toolbar hides after this many ms without input. */
const IDLE_TIME = 3_000;

/** @param place of the video that the button overlays */
export function FullScreenButton({ gallery: { fullScreen }, place }: { gallery: Gallery; place: Place }) {
  const toggle = (): void => {
    fullScreen.value = !fullScreen.value;
    if (fullScreen.value && document.fullscreenEnabled) document.documentElement.requestFullscreen().catch(() => undefined);
  };
  return (
    <button
      type="button"
      class="round full-screen"
      data-testid="full-screen"
      data-feature="fullscreen"
      style={placeStyle(place)}
      aria-label={t('Full screen')}
      title={t('Full screen')}
      aria-pressed={fullScreen.value}
      onClick={toggle}
    >
      <Icon name="expand" />
    </button>
  );
}

/** Ends full screen together with the browser's. @returns whether the user has been idle in full screen */
export function useFullScreen({ fullScreen }: Gallery): boolean {
  const [idle, setIdle] = useState(false);
  const on = fullScreen.value;
  useBack(on, () => (fullScreen.value = false));
  useEffect(() => {
    if (!on) return undefined;
    const listeners = new AbortController();
    const { signal } = listeners;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const wake = (): void => {
      setIdle(false);
      clearTimeout(timer);
      timer = setTimeout(() => setIdle(true), IDLE_TIME);
    };
    wake();
    // A finger wakes the toolbar only after its tap, which would otherwise press the button that appears under it.
    addEventListener('pointermove', ({ pointerType }) => pointerType === 'mouse' && wake(), { signal });
    for (const event of ['click', 'keydown']) addEventListener(event, wake, { signal });
    document.addEventListener('fullscreenchange', () => (fullScreen.value = document.fullscreenElement !== null), { signal });
    return () => {
      listeners.abort();
      clearTimeout(timer);
      if (document.fullscreenElement) void document.exitFullscreen();
    };
  }, [on, fullScreen]);
  return on && idle;
}
