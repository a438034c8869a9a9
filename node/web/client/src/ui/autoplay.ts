/** Browsers may block audio autoplay until the user clicks. The page then asks for a click. */
import { signal } from '@preact/signals';

export const autoplayBlocked = signal(false);
const refused = new Set<HTMLMediaElement>();

export function play(element: HTMLMediaElement): void {
  element.play().then(
    () => forget(element),
    (error: unknown) => {
      if (!(error instanceof DOMException) || error.name !== 'NotAllowedError') return;
      refused.add(element);
      autoplayBlocked.value = true;
    },
  );
}

export function forget(element: HTMLMediaElement): void {
  refused.delete(element);
  autoplayBlocked.value = refused.size > 0;
}

/** Call this from a click handler. */
export function playRefused(): void {
  for (const element of refused) play(element);
}
