/** The node's routes for sessions and stored rooms. Every method rejects with an ApiError. */
import { list, record, string, type Json } from '../xmpp/json';
import { readRoom, readUser, type Revocable, type RoomSettings, type StoredRoom, type User } from './model';

const TIMEOUT = 15_000;

export class ApiError extends Error {
  constructor(
    /** 0 if there was no usable answer */
    readonly status: number,
    /** such as name_taken, '' if the answer is not the API's */
    readonly code = '',
    message = '',
    /** in seconds, 0 if the node does not say */
    readonly retryAfter = 0,
    /** the node's error code as `code`, and its parameter */
    readonly details: Readonly<Record<string, string>> = {},
  ) {
    super(message);
  }
}

export interface Page<T> {
  readonly items: readonly T[];
  /** what to ask for next, '' after the last page */
  readonly next: string;
}

/** What anybody may know of a stored room. */
export interface Invitation {
  readonly title: string;
  readonly access: string;
}

/** What a link for guests or viewers leads to. */
export interface LinkTarget extends Invitation {
  readonly stored: boolean;
  readonly retired: boolean;
  /** stands for the name in the link for viewers; '' unless the caller may enter */
  readonly alias: string;
}

export interface Schedule {
  /** local time in the zone, such as 2027-03-22T09:00 */
  readonly start: string;
  /** such as Europe/Berlin */
  readonly zone: string;
  readonly minutes: number;
  readonly weekly: boolean;
  /** of weekly meetings, 0 for no end */
  readonly count: number;
}

export class Api {
  /** @param folder see baseOf @param bearer a session token, a JWT or a host key, '' for a guest */
  constructor(
    readonly folder: URL,
    readonly bearer = '',
  ) {}

  /** Returns the same routes for another credential. */
  as(bearer: string): Api {
    return new Api(this.folder, bearer);
  }

  async user(): Promise<User | null> {
    return readUser((await this.json('GET', 'session'))['user']);
  }

  async logIn(name: string, password: string): Promise<{ token: string; user: User | null }> {
    const { token, user } = await this.as('').json('POST', 'session', { name, password });
    return { token: string(token, 16_384), user: readUser(user) };
  }

  async logOut(): Promise<void> {
    await this.send('DELETE', 'session');
  }

  async logOutEverywhere(): Promise<void> {
    await this.send('DELETE', 'session/all');
  }

  /** Returns the token of the session that replaces all others. */
  async changePassword(password: string, next: string): Promise<string> {
    const { token } = await this.json('POST', 'session/password', { password, new_password: next });
    return string(token, 16_384);
  }

  async rooms(after = '', limit = 50): Promise<Page<StoredRoom> & { mayCreate: boolean }> {
    const { rooms, next, may_create } = await this.json('GET', `stored-rooms${query({ limit, after })}`);
    return { items: list(rooms).map((room) => readRoom(room)), next: string(next), mayCreate: may_create === true };
  }

  /** @param settings with a moderator's room ticket, they keep a running meeting */
  createRoom(settings: Partial<RoomSettings> & { ticket?: string } = {}): Promise<StoredRoom> {
    return this.#room('POST', 'stored-rooms', settings);
  }

  room(id: string): Promise<StoredRoom> {
    return this.#room('GET', roomPath(id));
  }

  /** @param etag the change fails with status 412 if the room no longer has it */
  changeRoom(id: string, change: Partial<RoomSettings>, etag = ''): Promise<StoredRoom> {
    return this.#room('PATCH', roomPath(id), change, etag);
  }

  async deleteRoom(id: string): Promise<void> {
    await this.send('DELETE', roomPath(id));
  }

  revoke(id: string, keys: readonly Revocable[]): Promise<StoredRoom> {
    return this.#room('POST', `${roomPath(id)}/revoke`, { keys });
  }

  /** Returns an iCalendar file. */
  async calendar(id: string, { start, zone, minutes, weekly, count }: Schedule): Promise<Blob> {
    const response = await this.send('GET', `${roomPath(id)}/invitation.ics${query({ start, zone, minutes, weekly, count: weekly && count })}`);
    return response.blob().catch(noAnswer);
  }

  /** @param name see storedName */
  async invitation(name: string): Promise<LinkTarget> {
    const { stored, retired, title, access, alias } = await this.json('GET', `invitation${query({ room: name })}`);
    return { stored: stored === true, retired: retired === true, title: string(title), access: string(access), alias: string(alias) };
  }

  /** Exchanges the token of a link that needs a login for a short-lived one that does not. */
  async unlockRecording(token: string): Promise<string> {
    return string((await this.json('POST', `recordings/${token}/session`))['token'], 4_096);
  }

  async #room(method: string, path: string, body?: object, etag = ''): Promise<StoredRoom> {
    const response = await this.send(method, path, body, etag);
    // A proxy that compresses weakens the tag, and If-Match compares strongly.
    return readRoom(await response.json().catch(noAnswer), response.headers.get('ETag')?.replace(/^W\//, '') ?? '');
  }

  async json(method: string, path: string, body?: object): Promise<Json> {
    return record(await (await this.send(method, path, body)).json().catch(noAnswer));
  }

  async send(method: string, path: string, body?: object, etag = ''): Promise<Response> {
    const headers = { ...(this.bearer !== '' && { Authorization: `Bearer ${this.bearer}` }), ...(body && { 'Content-Type': 'application/json' }), ...(etag !== '' && { 'If-Match': etag }) };
    const request = { method, headers, body: body ? JSON.stringify(body) : null, cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT) } as const;
    const response = await fetch(new URL(`api/v1/${path}`, this.folder).href, request).catch(method === 'GET' || path === 'session' ? noAnswer : unconfirmed);
    if (response.ok) return response;
    const { code, message, cause } = record(record(await response.json().catch(() => null))['error']);
    const details = Object.fromEntries(Object.entries(record(cause)).map(([name, value]) => [name, string(value)]));
    throw new ApiError(response.status, string(code), string(message), Number(response.headers.get('Retry-After')) || 0, details);
  }
}

/** Whether an error is the API's answer with one of these statuses, and not that of a proxy or an older node. */
export function isRefusal(error: unknown, ...statuses: number[]): error is ApiError {
  return error instanceof ApiError && error.code !== '' && statuses.includes(error.status);
}

/** A change without an answer may have been made. */
function unconfirmed(): never {
  throw new ApiError(0, 'unconfirmed');
}

function noAnswer(): never {
  throw new ApiError(0);
}

function roomPath(id: string): string {
  return `stored-rooms/${encodeURIComponent(id)}`;
}

export function recordingPath(id: string): string {
  return `owned-recordings/${encodeURIComponent(id)}`;
}

/** Leaves out what is empty, 0 or false. */
export function query(values: Readonly<Record<string, string | number | boolean>>): string {
  return `?${new URLSearchParams(Object.entries(values).flatMap(([name, value]) => (value ? [[name, String(value)]] : [])))}`;
}
