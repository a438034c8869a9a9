/** The rooms and recordings that this browser reaches: by the user's login, and by each host key that it holds. */
import { isRefusal, type Api, type Page } from './api';
import { forgetHostKey, hostKeys, keepHostKey, openByKey, roomOfKey } from './hostkeys';
import { Listing, type Held, type Source } from './listing';
import type { OwnedRecording, Revocable, StoredRoom } from './model';
import { listRecordings } from './owned';

const PAGE = 20;

/** @param onAnswer learns whether the user may store rooms */
export function myRooms(api: Api, onAnswer: (mayCreate: boolean) => void): Listing<StoredRoom> {
  const own = paged(api, async (after) => {
    const page = await api.rooms(after, PAGE);
    onAnswer(page.mayCreate);
    return page;
  });
  const byKey = hostKeys().map((held) => async () => {
    const item = await openByKey(api, held);
    return { found: item ? [{ item, api: api.as(held.key) }] : [], rest: null };
  });
  return new Listing([own, ...byKey]);
}

export function myRecordings(api: Api): Listing<OwnedRecording> {
  const byKey = hostKeys().map(({ key }): Source<OwnedRecording> => {
    const source = recordings(api.as(key), '');
    return () => source().catch((error: unknown) => (isRefusal(error, 401, 404) ? { found: [], rest: null } : Promise.reject(error)));
  });
  return new Listing([...(api.bearer === '' ? [] : [recordings(api, '')]), ...byKey]);
}

export function recordingsOf(api: Api, room: string): Listing<OwnedRecording> {
  return new Listing([recordings(api, room)]);
}

/** Returns a room with the credential that gives the highest role in it, or null. Rejects if the node cannot tell. */
export async function openRoom(api: Api, id: string): Promise<Held<StoredRoom> | null> {
  let byKey: Held<StoredRoom> | null = null;
  for (const held of hostKeys().filter((one) => one.id === id)) {
    const item = await openByKey(api, held);
    if (item) byKey = { item, api: api.as(held.key) };
  }
  if (byKey?.item.role === 'owner' || api.bearer === '') return byKey;
  try {
    return { item: await api.room(id), api };
  } catch (error) {
    if (isRefusal(error, 401, 404)) return byKey;
    throw error;
  }
}

export async function createRoom(api: Api, title: string): Promise<Held<StoredRoom>> {
  return hold(api, await api.createRoom({ title }));
}

export async function replaceKeys({ item, api }: Held<StoredRoom>, kinds: readonly Revocable[]): Promise<Held<StoredRoom>> {
  const room = await api.revoke(item.id, kinds);
  if (kinds.includes('host') || kinds.includes('all')) forgetHostKey(item.keys.host);
  return hold(api, room);
}

export async function deleteRoom({ item, api }: Held<StoredRoom>): Promise<void> {
  await api.deleteRoom(item.id);
  for (const { id, key } of hostKeys()) if (id === item.id) forgetHostKey(key);
}

/** Returns a room that the node has just sent to its owner. The key of a user's room is not kept: it would outlast the logout. */
export function hold(api: Api, item: StoredRoom): Held<StoredRoom> {
  if (item.owner !== '' || item.keys.host === '') return { item, api };
  keepHostKey(item, item.keys.host);
  return { item, api: api.as(item.keys.host) };
}

/** Returns the host key by which a room is held, or '' if it is by a login. */
export function keyOf({ api }: Held<StoredRoom>): string {
  return roomOfKey(api.bearer) === '' ? '' : api.bearer;
}

function recordings(api: Api, room: string): Source<OwnedRecording> {
  return paged(api, (after) => listRecordings(api, room, after, PAGE));
}

function paged<T>(api: Api, page: (after: string) => Promise<Page<T>>, after = ''): Source<T> {
  return async () => {
    const { items, next } = await page(after);
    return { found: items.map((item) => ({ item, api })), rest: next === '' ? null : paged(api, page, next) };
  };
}
