/**
 * Keeps media elements playing. A browser may block audio until the user clicks, and a phone pauses it for a call. If
 * the page cannot resume an element by itself, it asks for a click.
 */
import { signal } from '@preact/signals';
import { pageHidden } from '../settings/visibility';

export const autoplayBlocked = signal(false);
const refused = new Set<HTMLMediaElement>();

/** An element that is paused again within this many ms is held by the system. */
const RESUME_INTERVAL = 1_000;

/** Plays a track. @returns a function that stops it */
export function play(element: HTMLMediaElement, track: MediaStreamTrack): () => void {
  let resumedAt = -Infinity;
  const paused = (): void => {
    // Browsers pause video that is out of sight, and resume it themselves.
    if (!element.paused || track.kind === 'video' || track.readyState === 'ended') return;
    const now = performance.now();
    if (now - resumedAt < RESUME_INTERVAL) setRefused(element, true);
    else resume(element);
    resumedAt = now;
  };
  element.srcObject = new MediaStream([track]);
  element.addEventListener('pause', paused);
  resume(element);
  const unsubscribe = pageHidden.subscribe((hidden) => hidden || (element.paused && resume(element)));
  return () => {
    unsubscribe();
    element.removeEventListener('pause', paused);
    element.srcObject = null;
    setRefused(element, false);
  };
}

function resume(element: HTMLMediaElement): void {
  element.play().then(
    () => element.paused || setRefused(element, false),
    (error: unknown) => {
      if (error instanceof DOMException && error.name === 'NotAllowedError' && element.srcObject) setRefused(element, true);
    },
  );
}

function setRefused(element: HTMLMediaElement, is: boolean): void {
  if (is) refused.add(element);
  else refused.delete(element);
  autoplayBlocked.value = refused.size > 0;
}

/** Call this from a click handler. */
export function playRefused(): void {
  for (const element of refused) resume(element);
}
