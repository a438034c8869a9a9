/** Checks the browser before anything else runs, so that nobody joins a meeting that cannot work. */
import { t } from './language';

/** @returns why this browser cannot be used, or '' if it can */
export function explainUnsupported(): string {
  if (typeof RTCPeerConnection !== 'function') {
    return t('This browser cannot send or receive audio and video, because WebRTC is missing or turned off.');
  }
  const current = 'showPopover' in HTMLElement.prototype && 'canParse' in URL && 'with' in Array.prototype;
  return current ? '' : t('This browser is too old for meetings.');
}
