/** The lobby as moderators see it. While it is on, they are its occupants too, and so learn who is waiting. */
import { computed, effect, signal } from '@preact/signals';
import { nameOrDefault } from '../state/names';
import { t } from '../settings/language';
import type { Mark } from '../xmpp/chat';
import { inviteMessage, lobbyIq, lobbyPresence } from '../xmpp/lobby';
import { kickIq } from '../xmpp/moderation';
import { leavePresence, type RoomPresence } from '../xmpp/muc';
import { receipt } from '../xmpp/receipt';
import type { Components } from './components';
import type { Context } from './context';
import type { Module } from './module';

const TOPIC = 'lobby';

export interface WaitingGuest {
  /** nick in the lobby */
  readonly id: string;
  /** real JID */
  readonly jid: string;
  readonly name: string;
  readonly mark?: Mark;
}

export class Lobby implements Module {
  /** '' while the lobby is off and no telephone caller waits in it */
  readonly jid = signal('');
  readonly onlyCallers = signal(false);
  /** whether guests have to wait */
  readonly on = computed(() => this.jid.value !== '' && !this.onlyCallers.value);
  /** in the order of arrival */
  readonly guests = signal<readonly WaitingGuest[]>([]);
  /** the lobby that we should be in, '' for none */
  readonly #watched = computed(() => (this.context.state.inside.value && this.context.state.moderator.value ? this.jid.value : ''));
  /** real JIDs of the guests who have been announced; the lobby repeats them whenever we join it */
  readonly #announced = new Set<string>();

  /** @param refresh asks the room whether the lobby is on */
  constructor(
    private readonly context: Pick<Context, 'state' | 'room' | 'link' | 'notices' | 'alerts'>,
    private readonly components: Components,
    private readonly refresh: () => void,
  ) {
    const { state, link, notices } = context;
    effect(() => {
      const lobby = this.#watched.value;
      if (lobby === '') return undefined;
      this.#rejoin();
      return () => {
        link.send(leavePresence(lobby, state.endpoint.peek()));
        this.#list([]);
      };
    });
    effect(() => {
      if (state.panel.value === 'people') notices.dismiss(TOPIC);
    });
  }

  moved(): void {
    this.#rejoin();
  }

  reset(): void {
    this.jid.value = '';
  }

  #rejoin(): void {
    const { state, link } = this.context;
    const lobby = this.#watched.peek();
    this.#list([]);
    if (lobby !== '') link.send(lobbyPresence(lobby, state.endpoint.peek(), state.displayName.peek()));
  }

  /** @param from bare JID of the sender */
  handlePresence(from: string, presence: RoomPresence): void {
    if (from === '' || from !== this.#watched.value || presence.type === 'error') return;
    const { nick: id, jid, displayName, loggedIn } = presence;
    if (presence.self || id === this.context.state.endpoint.value) {
      if (presence.destroyed) this.#destroyed();
      return;
    }
    const before = this.guests.value;
    const at = before.findIndex((guest) => guest.id === id);
    if (presence.type === 'unavailable') {
      this.#announced.delete(before[at]?.jid ?? '');
      this.#list(before.filter((guest) => guest.id !== id));
    } else if (!presence.moderator && jid !== '') {
      const guest = { id, jid, name: nameOrDefault(displayName, id), mark: { person: id, moderator: false, loggedIn } };
      this.#list(at < 0 ? [...before, guest] : before.with(at, guest));
      this.#announce(guest);
    }
  }

  enable(on: boolean): Promise<boolean> {
    return this.components.attempt(lobbyIq(this.context.state.room.peek(), on));
  }

  admit(guests: readonly WaitingGuest[]): void {
    this.context.link.send(inviteMessage(this.context.room, guests.map(({ jid }) => jid)));
    void receipt(this.context.link, this.context.room).then((received) => received || this.components.refuse(t('The server has not confirmed this. Check whether it worked before you try again.')));
  }

  deny({ id }: WaitingGuest): void {
    void this.components.attempt(kickIq(this.jid.peek(), id));
  }

  /** The lobby may be on again by now, under the same JID. */
  #destroyed(): void {
    this.jid.value = '';
    this.refresh();
  }

  #list(guests: readonly WaitingGuest[]): void {
    const { notices } = this.context;
    this.guests.value = guests;
    if (guests.length === 0) notices.dismiss(TOPIC);
    else if (notices.isShown(TOPIC)) this.#show();
  }

  #announce({ jid }: WaitingGuest): void {
    if (this.#announced.has(jid)) return;
    this.#announced.add(jid);
    this.context.alerts.sound('arrival');
    if (this.context.state.panel.peek() !== 'people') this.#show();
  }

  #show(): void {
    const { state, notices } = this.context;
    const guests = this.guests.peek();
    const view = { label: t('View'), run: () => (state.panel.value = 'people') };
    const content =
      guests.length === 1
        ? { text: t('{name} is waiting in the lobby.', { name: guests[0]!.name }), badge: state.badge(guests[0]!), action: { label: t('Admit'), run: () => this.admit(guests) }, alternative: view }
        : { text: t('{count} people are waiting in the lobby.', { count: guests.length }), action: view };
    notices.show({ topic: TOPIC, ...content, duration: Infinity });
  }
}
