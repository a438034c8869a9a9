import { useEffect } from 'preact/hooks';
import { pageHidden } from '../settings/visibility';

/** Keeps the display on. The browser releases the lock whenever the page is hidden, and may refuse it to save battery. */
export function useWakeLock(): void {
  const hidden = pageHidden.value;
  useEffect(() => {
    if (hidden || !('wakeLock' in navigator)) return undefined;
    const lock = navigator.wakeLock.request('screen').catch(() => undefined);
    return () => void lock.then((held) => held?.release());
  }, [hidden]);
}
