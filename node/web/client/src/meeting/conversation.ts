/** The room's chat, private messages and subject. */
import { effect, signal } from '@preact/signals';
import { randomHex } from '../settings/random';
import { pageHidden } from '../settings/visibility';
import { chatMessage, privateMessage, readMessage, subjectMessage, type RoomMessage } from '../xmpp/muc';
import type { Alerts } from './alerts';
import { Composer } from './composer';
import type { ChatLine, State } from './state';

/** In characters. */
export const MAX_MESSAGE_LENGTH = 4_000;

export class Conversation {
  readonly composer = new Composer();
  /** counts the calls of `open`, each of which focuses the input */
  readonly opened = signal(0);

  /** @param subject the default for a room without a subject */
  constructor(
    private readonly state: State,
    private readonly room: string,
    private readonly subject: string,
    private readonly send: (stanza: Element) => void,
    private readonly alerts: Pick<Alerts, 'message' | 'messagesRead'>,
  ) {
    state.subject.value = subject;
    effect(() => {
      if (!this.#reading()) return;
      state.unread.value = 0;
      alerts.messagesRead();
    });
  }

  /** Opens the chat. @param to endpoint id of a private message's recipient; if omitted, the recipient stays */
  open(to?: string): void {
    if (to !== undefined) this.composer.address(to);
    this.state.panel.value = 'chat';
    this.opened.value++;
  }

  /**
   * @param to endpoint id of a private message's recipient, '' for everyone
   * @returns whether the message was sent
   */
  sendMessage(body: string, to: string): boolean {
    if (body.trim() === '' || body.length > MAX_MESSAGE_LENGTH) return false;
    if (to === '') {
      this.send(chatMessage(this.room, randomHex(8), body));
      return true;
    }
    const id = randomHex(8);
    this.send(privateMessage(this.room, to, id, body));
    // The room does not echo a private message.
    this.#add(this.state.endpoint.value, body, id, to);
    return true;
  }

  /** Handles a message from the room. */
  take(stanza: Element): void {
    const message = readMessage(stanza);
    if (!message) return;
    if (message.kind === 'subject') {
      this.#setSubject(message.body.slice(0, 200));
      return;
    }
    if (message.sent) {
      this.#addFromHistory(message, new Date(message.sent));
      return;
    }
    this.#add(message.nick, message.body, message.id, message.kind === 'private' ? this.state.endpoint.value : '');
  }

  /** Adds a message from the room's history unless it is already known. The history is sent again after a rejoin. */
  #addFromHistory({ nick, name, id, body }: RoomMessage, time: Date): void {
    const { state } = this;
    if (id !== '' && state.chat.value.some((line) => line.id === id)) return;
    this.#append({ from: nick, name: state.name(nick) || name, own: nick === state.endpoint.value, private: false, to: '', reader: '', body, time, id });
  }

  /** @param to endpoint id of a private message's recipient, '' for everyone */
  #add(from: string, body: string, id: string, to: string): void {
    const { state } = this;
    const own = from === state.endpoint.value;
    const reader = own ? to : '';
    const line = { from, name: state.name(from), own, private: to !== '', to: reader, reader: state.name(reader), body, time: new Date(), id };
    this.#append(line);
    if (own) return;
    if (line.private && from !== '') this.composer.receivedPrivately(from, this.#reading());
    if (!this.#reading()) this.alerts.message(line, () => this.open());
  }

  #append(line: Omit<ChatLine, 'key'>): void {
    this.state.addChat(line);
    if (!line.own && !this.#reading()) this.state.unread.value++;
  }

  #reading(): boolean {
    return this.state.panel.value === 'chat' && !pageHidden.value;
  }

  /** If the room has no subject and we are a moderator, sets the one from the link or the node's configuration. */
  #setSubject(subject: string): void {
    this.state.subject.value = subject || this.subject;
    if (subject === '' && this.subject !== '' && this.state.moderator.value) {
      this.send(subjectMessage(this.room, this.subject));
    }
  }
}
