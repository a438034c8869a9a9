/**
 * The host keys that this browser holds. Without a login a key is the only way to its room, and anybody can write a link.
 * So a link's key never replaces another. Nor does a refusal drop one: a node that is cut off refuses valid keys too.
 */
import { hashParameters } from '../settings/address';
import { remember, rememberedJson } from '../settings/storage';
import { without } from '../settings/token';
import { list, record, string } from '../xmpp/json';
import { isRefusal, type Api } from './api';
import type { StoredRoom } from './model';

export const MAX_HOST_KEYS = 200;

export interface HostKey {
  readonly key: string;
  /** of the room */
  readonly id: string;
  /** see storedName */
  readonly name: string;
  /** whether the last node that was asked has accepted it; the others make way first */
  readonly confirmed: boolean;
}

/** Returns the room's ID in a host key, or '' if the text is none. */
export function roomOfKey(key: string): string {
  return /^host-([0-9a-f]{24})-\w{1,64}$/.exec(key)?.[1] ?? '';
}

/** Returns the keys, the latest first. */
export function hostKeys(): HostKey[] {
  return list(rememberedJson('hostKeys')).flatMap((json) => {
    const { key, name, confirmed } = record(json);
    const id = roomOfKey(string(key));
    return id === '' ? [] : [{ key: string(key), id, name: string(name), confirmed: confirmed === true }];
  });
}

/** Returns the latest key for a room's name, or ''. See also currentHostKey. */
export function hostKeyFor(name: string): string {
  return hostKeys().find((held) => held.name === name)?.key ?? '';
}

/** Like hostKeyFor, but lets the node choose if there are several, as after an outdated link was opened. */
export async function currentHostKey(api: Api, name: string): Promise<string> {
  const candidates = hostKeys().filter((held) => held.name === name);
  if (candidates.length < 2) return candidates[0]?.key ?? '';
  const rooms = await Promise.all(candidates.map((held) => openByKey(api, held).catch(() => null)));
  return candidates.find((_, at) => rooms[at]?.name === name && rooms[at].state === 'active')?.key ?? hostKeyFor(name);
}

/**
 * Takes `#host=` out of the address bar, so that nobody shares it with the link, and keeps it.
 * @param name see storedName
 * @returns the key, also if storage is blocked, or ''
 */
export function takeHostKey(name: string): string {
  const { pathname, search, hash } = location;
  const rest = without(hash, ['host']);
  if (rest === hash) return '';
  history.replaceState(history.state, '', pathname + search + rest);
  const key = string(hashParameters(hash).get('host'));
  const id = roomOfKey(key);
  if (id === '') return '';
  const all = hostKeys();
  store([{ confirmed: false, ...all.find((held) => held.key === key), key, id, name }, ...all.filter((held) => held.key !== key)]);
  return key;
}

/** Keeps a key that a node has just given or accepted, under the room's present name. */
export function keepHostKey({ id, name }: Pick<StoredRoom, 'id' | 'name'>, key: string): void {
  if (roomOfKey(key) !== id) return;
  const all = hostKeys();
  const at = all.findIndex((held) => held.key === key);
  const kept = { key, id, name, confirmed: true };
  store(at < 0 ? [kept, ...all] : all.with(at, kept));
}

export function forgetHostKey(key: string): void {
  store(hostKeys().filter((held) => held.key !== key));
}

/** Returns a key's room, or null if the node refuses the key. Rejects if the node cannot tell. */
export async function openByKey(api: Api, { key, id }: HostKey): Promise<StoredRoom | null> {
  try {
    const room = await api.as(key).room(id);
    keepHostKey(room, key);
    return room;
  } catch (error) {
    if (!isRefusal(error, 401, 404)) throw error;
    store(hostKeys().map((held) => (held.key === key ? { ...held, confirmed: false } : held)));
    return null;
  }
}

function store(all: readonly HostKey[]): void {
  // The first one has just come.
  const doubtful = all.findLastIndex(({ confirmed }, at) => at > 0 && !confirmed);
  remember('hostKeys', JSON.stringify(all.length > MAX_HOST_KEYS ? all.toSpliced(doubtful, 1) : all));
}
