/** Settings that persist between meetings. If storage is blocked, nothing is kept. */
export type Remembered = 'displayName' | 'microphone' | 'camera' | 'speaker' | 'keys' | 'view' | 'session';

export function remembered(what: Remembered): string {
  try {
    return localStorage.getItem(`atoll.${what}`) ?? '';
  } catch {
    return '';
  }
}

export function remember(what: Remembered, value: string): void {
  try {
    localStorage.setItem(`atoll.${what}`, value);
  } catch {
    // Storage is blocked.
  }
}
