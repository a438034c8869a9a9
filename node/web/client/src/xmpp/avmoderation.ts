/** Jitsi's audio and video moderation: while it is on for a media type, only moderators and approved occupants may send it. */
import { list, record, string, type Json } from './json';
import type { Muted } from './moderation';
import { resource } from './names';
import { x } from './xml';

export const MEDIA_TYPES = ['audio', 'video', 'desktop'] as const;

export type MediaType = (typeof MEDIA_TYPES)[number];

export function mediaTypeOf(muted: Muted): MediaType {
  return muted === 'screen' ? 'desktop' : muted;
}

/** endpoint ids of the approved occupants */
export type Approved = Readonly<Record<MediaType, readonly string[]>>;

export type AvNotice =
  | { kind: 'enabled'; type: MediaType; on: boolean }
  /** about us */
  | { kind: 'approved'; type: MediaType; on: boolean }
  /** for moderators */
  | { kind: 'lists'; approved: Approved };

export function readAvNotice(notice: Json): AvNotice | undefined {
  if (notice['whitelists'] !== undefined) {
    const of = (type: MediaType): string[] => list(record(notice['whitelists'])[type]).map((jid) => resource(string(jid)));
    return { kind: 'lists', approved: { audio: of('audio'), video: of('video'), desktop: of('desktop') } };
  }
  const type = MEDIA_TYPES.find((known) => known === notice['mediaType']);
  if (!type) return undefined;
  if (typeof notice['enabled'] === 'boolean') return { kind: 'enabled', type, on: notice['enabled'] };
  if (notice['removed'] === true) return { kind: 'approved', type, on: false };
  return notice['approved'] === true ? { kind: 'approved', type, on: true } : undefined;
}

export function enableRequest(mediaType: MediaType, on: boolean): Element {
  return x('av_moderation', { enable: String(on), mediaType });
}

/** @param occupant occupant JID */
export function approveRequest(mediaType: MediaType, occupant: string, on: boolean): Element {
  return x('av_moderation', { [on ? 'jidToWhitelist' : 'jidToBlacklist']: occupant, mediaType });
}
