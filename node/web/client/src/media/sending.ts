/** Derives the sender parameters from what the receivers want. */
import { screenEncodings } from './screenlayers';

export interface Wanted {
  kind: 'camera' | 'screen';
  /** codec that is sent, e.g. VP8 */
  codec: string;
  /** whether a codec with spatial layers sends them on the first of three encodings, instead of using all three */
  layersOnFirst?: boolean;
  /** from SenderSourceConstraints: 0 if nobody is watching, undefined before the first message */
  maxHeight: number | undefined;
  /** whether we limit the camera's height ourselves */
  limited?: boolean;
  /** whether a screen's thumbnail is to be sent */
  thumbnail?: boolean;
  /** size of the captured video, 0 x 0 if unknown */
  captured: { width: number; height: number };
}

/** How many encodings there are to choose from. */
const ENCODINGS = 3;

/** Returns the maximum bitrate in bit/s for a video height. */
export function cameraBitrate(height: number): number {
  if (height <= 180) return 200_000;
  return height <= 360 ? 500_000 : 1_500_000;
}

/** The node takes the shorter side for a video's height, so 720 x 1280 is 720p. */
function shorterSide({ width, height }: Wanted['captured']): number {
  return Math.min(width, height);
}

/**
 * Returns the encodings' scale factors, smallest encoding first. For small video Chromium creates fewer encodings and
 * omits the last ones, so those must not be the large ones.
 */
function scales({ width, height }: Wanted['captured']): readonly number[] {
  const pixels = width * height;
  if (pixels === 0 || pixels >= 960 * 540) return [4, 2, 1];
  return pixels >= 480 * 270 ? [2, 1] : [1];
}

/**
 * @param current the sender's current parameters
 * @param layers whether scalabilityMode may be set
 * @returns the parameters to set, or undefined if nothing changes
 */
export function sendParameters(
  current: RTCRtpSendParameters,
  wanted: Wanted,
  layers = true,
): RTCRtpSendParameters | undefined {
  const { encodings } = current;
  if (encodings.length === 0) return undefined;
  const next =
    wanted.kind === 'screen'
      ? screenEncodings(encodings.length, wanted).map((encoding, index) => ({ ...encodings[index], ...encoding, ...(layers && encodings.length > 1 && !/^h264$/i.test(wanted.codec) && { scalabilityMode: 'L1T3' }) }))
      : encodings.length === ENCODINGS && !(layers && wanted.layersOnFirst && hasSpatialLayers(wanted.codec))
        ? encodings.map((encoding, index) => ({ ...withoutSpatialLayers(encoding), ...simulcast(index, wanted, layers) }))
        : encodings.map((encoding, index) => ({ ...withoutSpatialLayers(encoding), ...(index === 0 ? single(wanted, layers) : { active: false }) }));
  // Leaving 'balanced' makes libwebrtc drop its own reductions for CPU, which could last for minutes after our limit.
  const preference = wanted.kind === 'screen' ? 'maintain-resolution' : wanted.limited ? 'balanced' : undefined;
  const { degradationPreference, ...rest } = current;
  const changed =
    next.some((encoding, index) => differs(encoding, encodings[index]!)) ||
    degradationPreference !== preference;
  if (!changed) return undefined;
  return { ...rest, encodings: next, ...(preference === undefined ? {} : { degradationPreference: preference }) };
}

/** Gives audio priority over video in the browser and in the network. */
export function audioParameters(current: RTCRtpSendParameters): RTCRtpSendParameters | undefined {
  const high: Partial<RTCRtpEncodingParameters> = { priority: 'high', networkPriority: 'high' };
  if (current.encodings.every(({ priority }) => priority === 'high')) return undefined;
  return { ...current, encodings: current.encodings.map((encoding) => ({ ...encoding, ...high })) };
}

/** Temporal layers let a receiver with a congested downlink get a lower frame rate instead of no video. */
function simulcast(index: number, { maxHeight, captured, codec }: Wanted, layers: boolean): RTCRtpEncodingParameters {
  const scale = scales(captured)[index];
  if (scale === undefined) return { active: false, scaleResolutionDownBy: 1 };
  const height = (shorterSide(captured) || 720) / scale;
  // The smallest encoding stays active as long as anybody is watching.
  const active = maxHeight === undefined || (maxHeight > 0 && (index === 0 || height <= maxHeight));
  const encoding = { active, scaleResolutionDownBy: scale, maxBitrate: cameraBitrate(height) };
  return layers && /^vp8$/i.test(codec) ? ({ ...encoding, scalabilityMode: 'L1T3' } as RTCRtpEncodingParameters) : encoding;
}

function single({ maxHeight, captured, codec }: Wanted, layers: boolean): RTCRtpEncodingParameters {
  const active = maxHeight !== 0;
  const full = shorterSide(captured);
  const height = maxHeight ? Math.min(maxHeight, full || maxHeight) : full || 720;
  const scale = full > height ? full / height : 1;
  const maxBitrate = cameraBitrate(height);
  if (!layers || !hasSpatialLayers(codec)) return { active, scaleResolutionDownBy: scale, maxBitrate };
  const spatial = height > 360 ? 3 : height > 180 ? 2 : 1;
  const scalabilityMode = spatial === 1 ? 'L1T3' : `L${spatial}T3_KEY`;
  return { active, scaleResolutionDownBy: scale, maxBitrate, scalabilityMode } as RTCRtpEncodingParameters;
}

function hasSpatialLayers(codec: string): boolean {
  return /^(vp9|av1)$/i.test(codec);
}

/** A browser rejects the spatial layers of an earlier codec for one that has none. */
function withoutSpatialLayers(encoding: RTCRtpEncodingParameters): RTCRtpEncodingParameters {
  return /^L[23]/.test(mode(encoding) ?? '') ? ({ ...encoding, scalabilityMode: 'L1T3' } as RTCRtpEncodingParameters) : encoding;
}

function mode(encoding: RTCRtpEncodingParameters): string | undefined {
  return (encoding as { scalabilityMode?: string }).scalabilityMode;
}

function differs(next: RTCRtpEncodingParameters, now: RTCRtpEncodingParameters): boolean {
  return (
    (now.active ?? true) !== (next.active ?? true) ||
    (now.scaleResolutionDownBy ?? 1) !== (next.scaleResolutionDownBy ?? 1) ||
    now.maxBitrate !== next.maxBitrate ||
    mode(now) !== mode(next)
  );
}
