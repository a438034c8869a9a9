/** What a page with end-to-end encryption accepts of the node's offer. */
import type { Description, Offer, PayloadType } from './offer';

/** Others could reveal content: the corruption detection extension, for one, carries samples of the video. */
const EXTENSIONS = [
  'urn:ietf:params:rtp-hdrext:ssrc-audio-level',
  'http://www.webrtc.org/experiments/rtp-hdrext/abs-send-time',
  'http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01',
];

/**
 * Leaves Opus and VP8 with its retransmissions, because the frame format is defined only for them. Throws without Opus.
 * Without VP8 the other codecs stay, because an m-line needs one, and the session sends no video.
 */
export function encryptable(offer: Offer): Offer {
  const [audio, video] = [only(offer.audio, 'opus'), only(offer.video, 'vp8')];
  if (audio.payloads.length === 0) throw new Error('offer without Opus');
  return { ...offer, audio, video: video.payloads.length > 0 ? video : { ...video, payloads: offer.video.payloads } };
}

function only(description: Description, codec: string): Description {
  const primary = description.payloads.filter(({ name }) => name.toLowerCase() === codec);
  const repairs = ({ name, parameters }: PayloadType): boolean => name.toLowerCase() === 'rtx' && primary.some(({ id }) => parameters.includes(`apt=${id}`));
  return { ...description, payloads: [...primary, ...description.payloads.filter(repairs)], extensions: description.extensions.filter(({ uri }) => EXTENSIONS.includes(uri)) };
}
