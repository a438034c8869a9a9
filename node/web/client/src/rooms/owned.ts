/** The node's routes for owned recordings, which a join does not load. Every function rejects with an ApiError. */
import { amount, list, record, string } from '../xmpp/json';
import { query, recordingPath, type Api, type Page } from './api';
import { MAX_TITLE_LENGTH, oneOf, webLink, type OwnedRecording } from './model';

export interface SharedLink {
  readonly url: string;
  readonly token: string;
  readonly expires: Date;
}

/** @param room an ID, '' for all of the caller's */
export async function listRecordings(api: Api, room = '', after = '', limit = 50): Promise<Page<OwnedRecording>> {
  const { recordings, next } = await api.json('GET', `owned-recordings${query({ room, limit, after })}`);
  return { items: list(recordings).map(readRecording), next: string(next) };
}

export async function fetchRecording(api: Api, id: string): Promise<OwnedRecording> {
  return readRecording(await api.json('GET', recordingPath(id)));
}

export async function requireLogin(api: Api, id: string, needed: boolean): Promise<OwnedRecording> {
  return readRecording(await api.json('PATCH', recordingPath(id), { need_login: needed }));
}

/** @param title '' for that of its room */
export async function renameRecording(api: Api, id: string, title: string): Promise<OwnedRecording> {
  return readRecording(await api.json('PATCH', recordingPath(id), { title }));
}

/** @param seconds the lifetime, if not the usual one */
export async function shareRecording(
  api: Api,
  id: string,
  revokeOthers: boolean,
  seconds?: number,
): Promise<SharedLink> {
  const request = { revoke_others: revokeOthers, lifetime_seconds: seconds };
  const { url, token, expires } = await api.json('POST', `${recordingPath(id)}/links`, request);
  return { url: webLink(url), token: string(token, 4_096), expires: new Date(string(expires)) };
}

export async function deleteRecording(api: Api, id: string): Promise<void> {
  await api.send('DELETE', recordingPath(id));
}

export function readRecording(json: unknown): OwnedRecording {
  const recording = record(json);
  return {
    id: string(recording['id']),
    room_id: string(recording['room_id']),
    room: string(recording['room']),
    title: string(recording['title'], MAX_TITLE_LENGTH),
    state: oneOf(recording['state'], 'unavailable', 'recording', 'storing', 'ready', 'deleting'),
    started: new Date(string(recording['started'])),
    seconds: amount(recording['seconds']),
    bytes: amount(recording['bytes']),
    need_login: recording['need_login'] === true,
    required: recording['required'] === true,
    link_seconds: amount(recording['link_seconds']),
    max_link_seconds: amount(recording['max_link_seconds']),
    role: oneOf(recording['role'], 'co_host', 'owner'),
    token: string(recording['token'], 4_096),
  };
}
