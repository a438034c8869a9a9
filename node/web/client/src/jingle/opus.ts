/** Applies `audioQuality` of config.js to the Opus parameters (RFC 7587, section 6.1). */
import type { AudioQuality } from '../settings/config';
import type { Description } from './offer';

/** The parameters of the remote description configure our encoder. */
export function withAudioQuality(description: Description, { stereo, bitrate }: AudioQuality): Description {
  const added = [...(stereo ? ['stereo=1'] : []), ...(bitrate > 0 ? [`maxaveragebitrate=${bitrate}`] : [])];
  // DTX would take the quiet passages of music for silence.
  const isKept = (parameter: string): boolean => !stereo || parameter !== 'usedtx=1';
  const payloads = description.payloads.map((payload) =>
    /^opus$/i.test(payload.name) ? { ...payload, parameters: [...payload.parameters.filter(isKept), ...added] } : payload,
  );
  return { ...description, payloads };
}

/** Chromium mixes received audio down to mono unless our own description asks for stereo. */
export function withStereoPlayback(sdp: string): string {
  const payload = /^a=rtpmap:(\d+) opus\//im.exec(sdp)?.[1];
  return sdp.replace(new RegExp(`^a=fmtp:${payload} [^\\r\\n]*`, 'gm'), (line) => (/[ ;]stereo=/.test(line) ? line : `${line};stereo=1`));
}
