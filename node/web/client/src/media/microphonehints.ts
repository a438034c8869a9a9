/** Tells the user why nobody hears them: the microphone is muted, silent or interrupted. */
import { effect, signal } from '@preact/signals';
import type { Notices } from '../notices/notices';
import { t } from '../settings/language';
import type { Devices, Track } from './devices';
import { watchLevel } from './level';
import { SignalDetector, SpeechDetector } from './voice';

const TOPIC = 'microphone';

export function showMicrophoneHints(devices: Devices, notices: Notices): void {
  /** the last track that had a signal */
  const verified = signal<Track>(null);

  const watchSignal = (track: MediaStreamTrack): (() => void) => {
    const detector = new SignalDetector();
    let reported = false;
    return watchLevel(track, (level) => {
      const verdict = detector.add(level, performance.now());
      if (verdict === 'signal') verified.value = track;
      if (verdict !== 'silent' || reported) return;
      reported = true;
      notices.show({ topic: TOPIC, text: t('Your microphone picks up no sound. Check its switch, or choose another one.'), duration: Infinity });
    });
  };

  const watchSpeech = (track: MediaStreamTrack): (() => void) => {
    // The muted track is silent. This copy never leaves the browser.
    const copy = track.clone();
    copy.enabled = true;
    const detector = new SpeechDetector();
    const stop = watchLevel(copy, (level) => {
      if (detector.add(level, performance.now())) notices.show({ topic: TOPIC, text: t('Are you talking? You are muted.') });
    });
    return () => {
      stop();
      copy.stop();
    };
  };

  effect(() => {
    const track = devices.microphone.value;
    notices.dismiss(TOPIC);
    if (!track) return undefined;
    if (!devices.microphoneOn.value) return watchSpeech(track);
    if (!devices.interrupted.microphone.value) return verified.value === track ? undefined : watchSignal(track);
    const action = { label: t('Try again'), run: () => void devices.recover() };
    notices.show({ topic: TOPIC, text: t('A call, another app or the system has paused your microphone.'), action, duration: Infinity });
    return undefined;
  });
}
