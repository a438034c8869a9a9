/** What the watch link says, and where it leads. */
import { hashParameters, roomInUrl, roomOfPath } from '../settings/address';
import type { Config } from '../settings/config';
import { remember, remembered } from '../settings/storage';

/** Returns the room as its MUC node, '' for none. */
export function readRoom(search: string): string {
  return roomOfPath(/[?&]room=([^&]*)/.exec(search)?.[1] ?? '');
}

/** Returns the viewer key, '' for none. The tab keeps it, because a login at a provider comes back without it. */
export function takeViewerKey(room: string): string {
  const linked = hashParameters(location.hash).get('viewer');
  if (typeof linked === 'string') remember('viewerKey', `${room}/${linked}`);
  const [of, kept = ''] = remembered('viewerKey').split('/');
  return typeof linked === 'string' ? linked : of === room ? kept : '';
}

/** Returns the room's WHEP endpoint at each node that the page knows, the preferred one first. */
export function endpoints({ websocket, elsewhere }: Config, room: string): string[] {
  return [...new Set([websocket, ...elsewhere].map((socket) => new URL(`whep/${roomInUrl(room)}`, socket.replace(/^ws/, 'http')).href))];
}
