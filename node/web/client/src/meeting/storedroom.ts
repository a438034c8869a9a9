/**
 * The stored room that a meeting is held in, or could be kept as: its title, our host key and what we may do with it.
 * The join waits for none of its requests. It presents the latest key, and is repeated if the node prefers another.
 */
import { signal } from '@preact/signals';
import { Api, isRefusal, recordingPath, type Invitation } from '../rooms/api';
import { hostKeyFor, hostKeys, keepHostKey, openByKey, roomOfKey, type HostKey } from '../rooms/hostkeys';
import type { RoomSettings, StoredRoom } from '../rooms/model';
import { readTarget } from '../rooms/target';
import { base } from '../settings/basepath';
import { t } from '../settings/language';
import { seemsExpired } from '../settings/token';
import type { Person } from './person';

export interface StoredRoomHost {
  /** Returns our room ticket. */
  ticket(): string;
  /** The host key has changed, so the join must be repeated. */
  changed(): void;
}

/** What a moderator can do: keep a meeting as a room, or edit the room. */
export type RoomOffer = '' | 'keep' | 'settings';

export class MeetingRoom {
  /** null unless the room is known to be stored */
  readonly invitation = signal<Invitation | null>(null);
  readonly retired = signal(false);
  /** see LinkTarget */
  readonly alias = signal('');
  /** why our host link does not work, '' if it does or there is none */
  readonly problem = signal('');
  readonly offer = signal<RoomOffer>('');
  /** the key that the link has brought or the node has confirmed, '' for the browser's latest */
  #key: string;
  /** #key came with a room that belongs to our login, and ends with it */
  #keyOfLogin = false;
  /** numbers the requests for the offer; only the latest one matters */
  #latest = 0;

  /** @param name see storedName @param linked the link's host key, '' for none */
  constructor(
    readonly name: string,
    linked: string,
    private readonly person: Pick<Person, 'bearer'>,
    private readonly host: StoredRoomHost,
  ) {
    this.#key = linked;
  }

  /** '' for none */
  get hostKey(): string {
    return this.#key || hostKeyFor(this.name);
  }

  /** Asks the node about the room and our keys. */
  async look(): Promise<void> {
    const [linked, presented] = [this.#key, this.hostKey];
    const held = this.#held();
    const login = seemsExpired(this.person.bearer) ? '' : this.person.bearer;
    // An unanswered request tells nothing.
    const [rooms] = await Promise.all([Promise.all(held.map((key) => openByKey(api(), key).catch(() => undefined))), this.readInvitation(login)]);
    if (this.#key !== linked) return;
    const valid = rooms.findIndex((room) => room?.name === this.name && room.state === 'active');
    if (valid >= 0) {
      this.#key = held[valid]!.key;
      this.invitation.value = rooms[valid]!;
      if (this.#key !== presented) this.host.changed();
    } else if (linked !== '' && rooms[0]?.state === 'active') {
      this.problem.value = t('The room of your host link has been renamed to {name}.', { name: rooms[0].name });
    } else if (held.length > 0 && !rooms.includes(undefined) && (linked !== '' || this.invitation.peek())) {
      this.problem.value = t('Your host link is no longer valid. Ask the owner of the room for the current one.');
    }
  }

  /** Uses the key of a link that was opened in this page. */
  follow(key: string): void {
    this.#use(key);
    void this.look();
  }

  /** The answer depends on the login. */
  async readInvitation(login = this.person.bearer): Promise<void> {
    const target = await readTarget(this.name, [login, this.hostKey]);
    if (target === null) return;
    this.retired.value = target.retired;
    this.alias.value = target.alias;
    if (target.stored && !this.invitation.peek()?.title) this.invitation.value = target;
  }

  /** Finds out what a moderator can do. @param id of the meeting's stored room, '' for none */
  async findOffer(id: string): Promise<void> {
    const mine = ++this.#latest;
    this.offer.value = '';
    const offer = await this.#offerFor(id).catch((): RoomOffer => '');
    if (mine === this.#latest) this.offer.value = offer;
  }

  /** Stores the running meeting as a room. Rejects with an ApiError. */
  async keep(settings: Pick<RoomSettings, 'title' | 'access' | 'controls'>): Promise<StoredRoom> {
    const room = await api(this.person.bearer).createRoom({ ...settings, name: this.name, ticket: this.host.ticket() });
    // In the browser's storage, the key would let its next user host the room of one who has logged out.
    if (room.owner === '') keepHostKey(room, room.keys.host);
    this.invitation.value = room;
    this.#use(room.keys.host);
    this.#keyOfLogin = room.owner !== '';
    // The meeting may have named its room before we had the key.
    this.#latest++;
    this.offer.value = 'settings';
    return room;
  }

  loggedOut(): void {
    if (this.#keyOfLogin) this.#key = '';
    this.#keyOfLogin = false;
  }

  /** Whether the start page lists a recording for our login or host key. Rejects if the node cannot tell. */
  async owns(recording: string): Promise<boolean> {
    return (await this.#ask((as) => as.json('GET', recordingPath(recording)))).length > 0;
  }

  async #offerFor(id: string): Promise<RoomOffer> {
    if (id === '') return (await api(this.person.bearer).rooms('', 1)).mayCreate ? 'keep' : '';
    return (await this.#ask((as) => as.room(id))).some(({ role }) => role === 'owner') ? 'settings' : '';
  }

  /** Makes a request with each of our credentials. @returns the answers that are no refusals */
  async #ask<T>(request: (as: Api) => Promise<T>): Promise<T[]> {
    const results = await Promise.allSettled([this.person.bearer, this.hostKey].filter((bearer) => bearer !== '').map((bearer) => request(api(bearer))));
    const answers = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    for (const result of results) {
      if (answers.length === 0 && result.status === 'rejected' && !isRefusal(result.reason, 401, 403, 404)) throw result.reason;
    }
    return answers;
  }

  #use(key: string): void {
    this.#key = key;
    this.#keyOfLogin = false;
    this.problem.value = '';
    this.host.changed();
  }

  /** Returns the keys for the room's name, the link's first. */
  #held(): HostKey[] {
    const stored = hostKeys().filter(({ name }) => name === this.name);
    if (this.#key === '') return stored;
    const linked = stored.find(({ key }) => key === this.#key) ?? { key: this.#key, id: roomOfKey(this.#key), name: this.name, confirmed: false };
    return [linked, ...stored.filter((other) => other !== linked)];
  }
}

function api(bearer = ''): Api {
  return new Api(base(), bearer);
}
