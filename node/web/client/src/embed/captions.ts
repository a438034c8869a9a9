/** Captions in the iframe API, which calls them subtitles and transcription. */
import { effect } from '@preact/signals';
import { linesShown } from '../captions/display';
import type { Meeting } from '../meeting/meeting';
import { flag } from '../settings/values';
import type { Emit } from './protocol';

export function areCaptionsLive({ modules: { captions } }: Meeting): boolean {
  return (captions.session.value?.live ?? captions.automatic).value;
}

/** As in Jitsi, enabling asks for captions, and a moderator's request starts them. */
export function captionCommands(meeting: Meeting) {
  const { state } = meeting;
  const { captions } = meeting.modules;
  const set = (enabled: boolean, displayed = true): void => {
    const { available, by } = captions.status.value;
    linesShown.value = enabled && displayed;
    state.asksForCaptions.value = enabled;
    if (!state.moderator.value) return;
    const served = (captions.session.value?.served ?? captions.automatic).value;
    if (enabled && !served && available === true && !state.encrypted.value) void captions.request('start');
    // Captions stay for whoever else has started them or asks for them.
    const onlyOurs = by === state.endpoint.value && !state.participants.value.some((other) => other.asksForCaptions);
    if (!enabled && captions.automatic.value && onlyOurs) void captions.request('stop');
  };
  return {
    'set-subtitles': (enabled: unknown, displayed: unknown) => set(flag(enabled), flag(displayed, true)),
    'toggle-subtitles': () => set(!(areCaptionsLive(meeting) ? linesShown.value : state.asksForCaptions.value)),
  };
}

/** @returns the function that stops the reports */
export function reportCaptions({ modules: { captions } }: Meeting, emit: Emit): () => void {
  return effect(() => {
    const caption = captions.session.value?.log.latest.value;
    if (!caption) return;
    const { id, from, name, language, text, interim } = caption;
    const chunk = {
      messageID: id,
      language,
      participant: { id: from, name, avatarUrl: '' },
      [interim ? 'unstable' : 'final']: text,
    };
    // Jitsi's handbook has the members in the event itself, and Jitsi Meet has them in `data`.
    emit('transcription-chunk-received', { ...chunk, data: chunk });
  });
}
