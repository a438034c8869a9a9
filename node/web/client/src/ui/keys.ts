/**
 * Keyboard shortcuts: M for the microphone, V for the camera, W for the speaker view, 1 to 9 to pin, and the space bar
 * for push-to-talk.
 */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Devices } from '../media/devices';
import { remember, remembered } from '../settings/storage';

type Switches = Pick<Devices, 'microphoneOn' | 'cameraOn' | 'setMicrophone' | 'setCamera'>;

interface Views {
  toggle(): void;
  pinAt(position: number): void;
}

/** Elements that take typed characters. */
const TYPING = 'input, select, textarea, dialog, [popover]';
/** Elements that the space bar activates or scrolls. */
const PRESSED = `${TYPING}, button, a, [tabindex="0"]`;

/** Users of speech input, or who hit keys by accident, can turn the shortcuts off (WCAG 2.1.4). */
export const keysOn = signal(remembered('keys') !== 'off');

export function setKeys(on: boolean): void {
  keysOn.value = on;
  remember('keys', on ? '' : 'off');
}

/** @param stage in a meeting; only its first value is used */
export function useKeys(devices: Switches, stage?: Views): void {
  useEffect(() => listenToKeys(window, devices, stage), [devices]);
}

/** @returns a function that removes the listeners */
export function listenToKeys(page: EventTarget, devices: Switches, stage?: Views): () => void {
  let talking = false;
  const down = (event: KeyboardEvent): void => {
    const key = keyOf(event);
    if (talking && key === ' ') event.preventDefault();
    if (!keysOn.value || event.repeat || event.ctrlKey || event.altKey || event.metaKey || within(event, key === ' ' ? PRESSED : TYPING)) return;
    if (key === 'm') void devices.setMicrophone(!devices.microphoneOn.value);
    if (key === 'v') void devices.setCamera(!devices.cameraOn.value);
    if (key === 'w') stage?.toggle();
    if (/^[1-9]$/.test(key)) stage?.pinAt(Number(key));
    if (key === ' ' && !devices.microphoneOn.value) {
      event.preventDefault();
      talking = true;
      void devices.setMicrophone(true);
    }
  };
  const quiet = (): void => {
    if (talking) void devices.setMicrophone(false);
    talking = false;
  };
  const up = (event: KeyboardEvent): void => {
    if (keyOf(event) === ' ') quiet();
  };
  const click = (event: MouseEvent): void => {
    if (event.detail > 0) releaseTool();
  };
  const listeners = Object.entries({ keydown: down, keyup: up, blur: quiet, click }) as [string, EventListener][];
  for (const [name, listener] of listeners) page.addEventListener(name, listener);
  return () => {
    quiet();
    for (const [name, listener] of listeners) page.removeEventListener(name, listener);
  };
}

/** Blurs a toolbar button after a mouse click. It would otherwise take the space bar, and push-to-talk would leave the user unmuted. */
export function releaseTool(): void {
  const focused = document.activeElement;
  if (focused instanceof HTMLElement && focused.matches('footer > div > button')) focused.blur();
}

/** Returns the key's character, or its physical position on a non-Latin keyboard. */
function keyOf({ key, code }: KeyboardEvent): string {
  return (/^[\x20-\x7e]+$/.test(key) ? key : code.replace('Key', '')).toLowerCase();
}

function within(event: Event, selector: string): boolean {
  return event.target instanceof Element && event.target.closest(selector) !== null;
}
