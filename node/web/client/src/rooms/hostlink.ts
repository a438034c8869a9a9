/** The host key in the link to a meeting. */
import { isOneRoom, roomOfPath } from '../settings/address';
import { base } from '../settings/basepath';
import { takeHostKey } from './hostkeys';
import { storedName } from './name';

/** Takes it out of the address bar and keeps it for the page's room. @param config window.config @returns the key, or '' */
export function takeLinkedHostKey(config: unknown): string {
  const path = location.pathname.slice(base().pathname.length);
  const room = isOneRoom(path) ? roomOfPath(path) : '';
  return room === '' ? '' : takeHostKey(storedName(room, config));
}

/** Returns the link that a mail program has made this address of by encoding the hash sign, or ''. The key must not become a room's name. */
export function repairedHostLink({ origin, pathname, search }: Pick<Location, 'origin' | 'pathname' | 'search'>): string {
  const [, path, key] = /^(.*?)%23host(?:=|%3D)([\w-]*)/i.exec(pathname) ?? [];
  return key === undefined ? '' : `${origin}${path}${search}#host=${key}`;
}
