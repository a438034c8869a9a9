/** Settings that persist between meetings. If storage is blocked, nothing is kept. */
import { signal, type Signal } from '@preact/signals';

type Switch = 'blur' | 'noiseSuppression' | 'sounds' | 'dataSaver' | 'captions';
export type Remembered = Switch | 'background' | 'captionSize' | 'spokenLanguage' | 'displayName' | 'interpretation' | 'muteFloor' | 'language' | 'microphone' | 'camera' | 'speaker' | 'keys' | 'view' | 'session' | 'microphoneOff' | 'cameraOff' | 'breakoutRoom' | 'breakoutOrder' | 'recordings' | 'secret' | 'viewerKey' | 'viewer' | 'stageGrant' | 'afterLogin' | 'typedName' | Kept;
/** These hold JSON. */
type Kept = 'viewerVotes' | 'hostKeys' | 'recent' | 'recordingLinks' | 'seats';

/** These survive a reload, but not the tab. */
const PER_TAB: readonly Remembered[] = ['interpretation', 'muteFloor', 'microphoneOff', 'cameraOff', 'breakoutRoom', 'breakoutOrder', 'recordings', 'secret', 'viewerKey', 'viewerVotes', 'stageGrant', 'afterLogin', 'typedName'];

function storageOf(what: Remembered): Storage {
  return PER_TAB.includes(what) ? sessionStorage : localStorage;
}

export function remembered(what: Remembered): string {
  try {
    return storageOf(what).getItem(`atoll.${what}`) ?? '';
  } catch {
    return '';
  }
}

export function remember(what: Remembered, value: string): void {
  try {
    storageOf(what).setItem(`atoll.${what}`, value);
  } catch {
    // Storage is blocked.
  }
}

/** Returns null for nothing, and for what is damaged. */
export function rememberedJson(what: Kept): unknown {
  try {
    return JSON.parse(remembered(what));
  } catch {
    return null;
  }
}

/** Returns a signal whose changes are remembered. */
export function rememberedSwitch(what: Switch, fallback: boolean): Signal<boolean> {
  const stored = remembered(what);
  const on = signal(stored === '' ? fallback : stored === 'on');
  on.subscribe((value) => remember(what, value === fallback ? '' : value ? 'on' : 'off'));
  return on;
}
