/** The links to recordings that this browser remembers. For a recording without an owner they are the only copy. */
import { remember, rememberedJson } from '../settings/storage';
import { amount, label, list, record, string } from '../xmpp/json';
import { MAX_TITLE_LENGTH } from './model';

export const MAX_KEPT_LINKS = 100;

export interface KeptLink {
  /** of the recording */
  readonly id: string;
  readonly token: string;
  /** in seconds since 1970, 0 for never */
  readonly expires: number;
  /** of the meeting */
  readonly title: string;
}

/** Returns the links that have not expired, the latest first. */
export function keptLinks(now = Date.now()): KeptLink[] {
  return list(rememberedJson('recordingLinks')).flatMap((json) => {
    const { id, token, expires, title } = record(json);
    const link = { id: string(id), token: string(token, 4_096), expires: amount(expires), title: label(title, MAX_TITLE_LENGTH) };
    return link.id !== '' && link.token !== '' && (link.expires === 0 || link.expires * 1_000 > now) ? [link] : [];
  });
}

/** Replaces an earlier link to the same recording. */
export function keepLink({ id, token, expires, title }: KeptLink, now = Date.now()): void {
  const others = keptLinks(now).filter((link) => link.id !== id);
  remember('recordingLinks', JSON.stringify([{ id, token, expires, title }, ...others].slice(0, MAX_KEPT_LINKS)));
}

export function forgetLink(id: string, now = Date.now()): void {
  remember('recordingLinks', JSON.stringify(keptLinks(now).filter((link) => link.id !== id)));
}
