/** Stored rooms and owned recordings, as the node's API describes them. */
import { label, list, record, string } from '../xmpp/json';

/** In characters. */
export const MAX_TITLE_LENGTH = 200;
export const MAX_ROOM_NAME_LENGTH = 100;

export const CONTROLS = ['start_audio_muted', 'start_video_muted', 'moderate_audio', 'moderate_video', 'moderate_screen', 'restrict_chat', 'restrict_private_chat', 'restrict_polls'] as const;
export type Controls = Readonly<Record<(typeof CONTROLS)[number], boolean>>;
export type Access = 'open' | 'lobby' | 'login';
export type KeyKind = 'host' | 'viewer' | 'stream';
/** 'all' also replaces the PIN, and the secret from which the keys derive. */
export type Revocable = KeyKind | 'all';
export type Role = 'owner' | 'co_host';

/** What an owner can change. */
export interface RoomSettings {
  /** name or tenant/name, decoded. In a change, '' asks for a generated one. */
  readonly name: string;
  readonly title: string;
  readonly co_hosts: readonly string[];
  readonly access: Access;
  readonly controls: Controls;
  readonly recordings_need_login: boolean;
  /** RFC 3339, null for never */
  readonly expires: string | null;
}

export interface StoredRoom extends RoomSettings {
  readonly id: string;
  /** '' if the host key is the ownership */
  readonly owner: string;
  /** a day, such as 2026-12-29, or '' */
  readonly last_used: string;
  readonly state: 'active' | 'displaced' | 'expired';
  readonly role: Role;
  readonly doubts: readonly CoHostDoubt[];
  /** '' for those that the caller may not see */
  readonly links: Readonly<Record<'guest' | 'host' | 'viewer' | 'whip', string>>;
  readonly keys: Readonly<Record<KeyKind, string>>;
  readonly dial_in: DialIn | null;
  /** '' in a list */
  readonly etag: string;
}

/** Why an entry of co_hosts may not mean whom the owner thinks. */
export interface CoHostDoubt {
  readonly handle: string;
  readonly key: string;
  readonly doubt: 'unknown' | 'namesake' | 'ambiguous' | 'nobody' | 'denied';
  /** what to write for somebody else */
  readonly others: readonly string[];
}

export interface DialIn {
  readonly pin: string;
  readonly numbers: readonly { readonly country: string; readonly number: string }[];
}

export interface OwnedRecording {
  readonly id: string;
  /** '' if the meeting had no stored room */
  readonly room_id: string;
  readonly room: string;
  readonly title: string;
  readonly state: 'recording' | 'storing' | 'ready' | 'deleting' | 'unavailable';
  readonly started: Date;
  readonly seconds: number;
  readonly bytes: number;
  readonly need_login: boolean;
  /** by the operator, so that its owner cannot delete it */
  readonly required: boolean;
  /** the usual lifetime of a link, and the longest; 0 if the node offers no choice */
  readonly link_seconds: number;
  readonly max_link_seconds: number;
  readonly role: Role;
  /** of a short-lived link for the caller alone */
  readonly token: string;
}

export interface User {
  readonly name: string;
  /** what others type to make the user a co-host */
  readonly handle: string;
}

export function readRoom(json: unknown, etag = ''): StoredRoom {
  const room = record(json);
  const [controls, links, keys] = [record(room['controls']), record(room['links']), record(room['keys'])];
  return {
    id: string(room['id']),
    name: string(room['name']),
    title: string(room['title'], MAX_TITLE_LENGTH),
    owner: string(room['owner']),
    co_hosts: list(room['co_hosts']).map((handle) => string(handle)),
    access: oneOf(room['access'], 'login', 'open', 'lobby'),
    controls: Object.fromEntries(CONTROLS.map((name) => [name, controls[name] === true])) as Controls,
    recordings_need_login: room['recordings_need_login'] === true,
    expires: string(room['expires']) || null,
    last_used: string(room['last_used']),
    state: oneOf(room['state'], 'active', 'displaced', 'expired'),
    role: oneOf(room['role'], 'co_host', 'owner'),
    doubts: list(room['co_host_details']).flatMap(readDoubt),
    links: { guest: webLink(links['guest']), host: webLink(links['host']), viewer: webLink(links['viewer']), whip: webLink(links['whip']) },
    keys: { host: string(keys['host']), viewer: string(keys['viewer']), stream: string(keys['stream']) },
    dial_in: readDialIn(room['dial_in']),
    etag,
  };
}

function readDoubt(json: unknown): CoHostDoubt[] {
  const detail = record(json);
  if (string(detail['doubt']) === '') return [];
  const doubt = oneOf(detail['doubt'], 'unknown', 'namesake', 'ambiguous', 'nobody', 'denied');
  const others = list(detail['others']).map((other) => string(other));
  return [{ handle: string(detail['handle']), key: string(detail['key']), doubt, others }];
}

/** @returns null if there is nothing to dial */
export function readDialIn(json: unknown): DialIn | null {
  const pin = string(record(json)['pin']);
  const numbers = list(record(json)['numbers'])
    .map((one) => ({ country: string(record(one)['country']), number: string(record(one)['number']) }))
    .filter(({ country, number }) => /^[A-Z]{2}$/.test(country) && number !== '');
  return /^\d+$/.test(pin) && numbers.length > 0 ? { pin, numbers } : null;
}

export function readUser(json: unknown): User | null {
  const { name, handle } = record(json);
  return typeof json === 'object' && json !== null ? { name: label(name) || label(handle), handle: string(handle) } : null;
}

/** Returns '' for anything but an HTTP URL, so that a link never runs a script. */
export function webLink(value: unknown): string {
  const link = string(value, 8_192);
  return /^https?:\/\//i.test(link) && URL.canParse(link) ? link : '';
}

export function oneOf<const T extends string>(value: unknown, fallback: T, ...others: T[]): T {
  return others.find((other) => other === value) ?? fallback;
}
