/**
 * The room ticket restores the user's rights in the meeting after a lost stream, a reload or a server restart. It is
 * stored per tab. Only nodes can read it; node/conference/ticket describes what it grants.
 */
import { NS } from '../xmpp/names';
import { attribute, child, text } from '../xmpp/xml';

const KEY = 'atoll.ticket';

export class Ticket {
  #value: string;

  /** @param room JID */
  constructor(private readonly room: string) {
    this.#value = stored(room);
  }

  /** '' for none */
  get value(): string {
    return this.#value;
  }

  /** Keeps the ticket in a message, if the room itself sent one. */
  take(message: Element): void {
    const value = text(child(message, 'ticket', NS.ticket));
    if (value !== '' && attribute(message, 'from') === this.room && attribute(message, 'type') === '') this.#keep(value);
  }

  /** Drops the ticket, so that the tab's next user joins as a newcomer. */
  forget(): void {
    this.#keep('');
  }

  #keep(value: string): void {
    this.#value = value;
    try {
      if (value === '') sessionStorage.removeItem(KEY);
      else sessionStorage.setItem(KEY, JSON.stringify([this.room, value]));
    } catch {
      // Storage is blocked: the ticket lasts as long as the page.
    }
  }
}

function stored(room: string): string {
  try {
    const [of, value] = JSON.parse(sessionStorage.getItem(KEY) ?? '[]') as unknown[];
    return of === room && typeof value === 'string' ? value : '';
  } catch {
    return '';
  }
}
