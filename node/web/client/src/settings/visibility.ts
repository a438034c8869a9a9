import { signal } from '@preact/signals';

/** Whether the tab is in the background, the window is minimised or the phone is locked. */
export const pageHidden = signal(globalThis.document?.hidden ?? false);

globalThis.document?.addEventListener('visibilitychange', () => (pageHidden.value = document.hidden));
