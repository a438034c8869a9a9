/** The rooms that this browser has been in. */
import { remember, rememberedJson } from '../settings/storage';
import { amount, label, list, record, string } from '../xmpp/json';
import { MAX_TITLE_LENGTH } from './model';

export const MAX_RECENT = 10;

export interface RecentRoom {
  /** at this origin, such as /maths-7b */
  readonly path: string;
  readonly title: string;
  /** Only its link opens such a meeting: the path alone leads to one in clear. */
  readonly encrypted: boolean;
  /** in ms since 1970 */
  readonly visited: number;
}

/** Returns the rooms, the latest first. */
export function recentRooms(): RecentRoom[] {
  return list(rememberedJson('recent')).flatMap((json) => {
    const { path, title, encrypted, visited } = record(json);
    const room = { path: string(path, 4_096), title: label(title, MAX_TITLE_LENGTH), encrypted: encrypted === true, visited: amount(visited) };
    // Two slashes would name another host.
    return /^\/[^/\\\s][^?#\s]*$/.test(room.path) ? [room] : [];
  });
}

/** Only the path of the address is kept, and so no secret, key or token. */
export function noteVisit({ pathname }: Pick<URL, 'pathname'>, title: string, encrypted: boolean, now = Date.now()): void {
  const others = recentRooms().filter(({ path }) => path !== pathname);
  remember('recent', JSON.stringify([{ path: pathname, title, encrypted, visited: now }, ...others].slice(0, MAX_RECENT)));
}

export function forgetVisit(path: string): void {
  remember('recent', JSON.stringify(recentRooms().filter((room) => room.path !== path)));
}
