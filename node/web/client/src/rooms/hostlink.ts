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
