/** Whether and how large this browser shows the lines, in meetings and on the watch page. */
import { signal } from '@preact/signals';
import { remember, remembered, rememberedSwitch } from '../settings/storage';

export const SIZES = ['small', 'medium', 'large', 'huge'] as const;
export type Size = (typeof SIZES)[number];

export const linesShown = rememberedSwitch('captions', true);
export const size = signal<Size>(SIZES.find((one) => one === remembered('captionSize')) ?? 'medium');

export function setSize(chosen: string): void {
  size.value = SIZES.find((one) => one === chosen) ?? 'medium';
  remember('captionSize', chosen);
}
