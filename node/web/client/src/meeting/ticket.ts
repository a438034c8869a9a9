/**
 * The room ticket restores the user's rights in the meeting after a lost stream, a reload or a server restart. It is
 * stored per tab, and the seat that comes with it per browser (seats.ts). Only nodes can read either;
 * node/conference/ticket describes what they grant.
 */
import { NS } from '../xmpp/names';
import { attribute, child, text } from '../xmpp/xml';
import type { Person } from './person';
import { forgetSeat, keepSeat, seatIn } from './seats';

const KEY = 'atoll.ticket';

export class Ticket {
  #value: string;
  /** The place has been that of a user who had logged in. */
  #ofUser = false;

  /** @param room JID */
  constructor(
    private readonly room: string,
    private readonly person: Pick<Person, 'identities'>,
  ) {
    this.#value = stored(room, person.identities);
  }

  /** '' for none */
  get value(): string {
    return this.#value;
  }

  /** '' for none */
  get seat(): string {
    return seatIn(this.room, this.person.identities);
  }

  /** Keeps the ticket in a message, if the room itself sent one. */
  take(message: Element): void {
    const ticket = child(message, 'ticket', NS.ticket);
    if (!ticket || text(ticket) === '' || attribute(message, 'from') !== this.room || attribute(message, 'type') !== '') return;
    this.#value = text(ticket);
    const [holder = '', ...former] = this.person.identities;
    // After a logout, in any tab, the user's place must not pass to the browser's next guest.
    if (holder === '' && this.#ofUser) return;
    this.#ofUser = holder !== '';
    store([this.room, this.#value, holder]);
    const token = attribute(ticket, 'seat');
    if (token !== '') keepSeat({ room: this.room, holder, token }, former);
  }

  /** Leaves the ticket to this page alone, which needs it to get over a lost stream. */
  unstore(): void {
    this.#ofUser = true;
    store(null);
  }

  /** Drops the ticket. Whoever comes back has only the seat. */
  forget(): void {
    this.#value = '';
    this.#ofUser = false;
    store(null);
  }

  /** Drops the ticket and the seat, so that the user comes back as a newcomer. */
  forgetSeat(): void {
    forgetSeat(this.room, this.person.identities);
    this.forget();
  }
}

function store(entry: [room: string, value: string, holder: string] | null): void {
  try {
    if (entry === null) sessionStorage.removeItem(KEY);
    else sessionStorage.setItem(KEY, JSON.stringify(entry));
  } catch {
    // Storage is blocked: the ticket lasts as long as the page.
  }
}

function stored(room: string, holders: readonly string[]): string {
  try {
    // An older page has stored no holder.
    const [of, value, holder = holders[0]] = JSON.parse(sessionStorage.getItem(KEY) ?? '[]') as unknown[];
    return of === room && typeof value === 'string' && holders.some((one) => one === holder) ? value : '';
  } catch {
    return '';
  }
}
