/** What is said in the room: chat, private messages, the subject. */
import { randomHex } from '../settings/random';
import { chatMessage, privateMessage, readMessage, subjectMessage, type RoomMessage } from '../xmpp/muc';
import type { State } from './state';

/** Letters of the longest message that is sent. */
export const MAX_MESSAGE_LENGTH = 4_000;

export class Conversation {
  /** @param subject of rooms that have none */
  constructor(
    private readonly state: State,
    private readonly room: string,
    private readonly subject: string,
    private readonly send: (stanza: Element) => void,
  ) {
    state.subject.value = subject;
  }

  /**
   * @param to endpoint id of the only one who shall read it, '' for all
   * @returns whether it was sent
   */
  sendMessage(body: string, to: string): boolean {
    if (body.trim() === '' || body.length > MAX_MESSAGE_LENGTH) return false;
    if (to === '') {
      this.send(chatMessage(this.room, randomHex(8), body));
      return true;
    }
    const id = randomHex(8);
    this.send(privateMessage(this.room, to, id, body));
    // The room sends it to nobody else, so not to us.
    this.#add(this.state.endpoint.value, body, id, to);
    return true;
  }

  /** Takes a message of the room. */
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

  /** Takes what was said before we came, unless we heard it: who joins anew after a loss is told again. */
  #addFromHistory({ nick, name, id, body }: RoomMessage, time: Date): void {
    const { state } = this;
    if (id !== '' && state.chat.value.some((line) => line.id === id)) return;
    state.addChat({ from: nick, name: state.name(nick) || name, own: nick === state.endpoint.value, private: false, to: '', reader: '', body, time, id });
  }

  /** @param to endpoint id of a private message's reader, '' for all */
  #add(from: string, body: string, id: string, to: string): void {
    const { state } = this;
    const own = from === state.endpoint.value;
    const reader = own ? to : '';
    state.addChat({ from, name: state.name(from), own, private: to !== '', to: reader, reader: state.name(reader), body, time: new Date(), id });
  }

  /** A room without a subject takes the one that the link or the node's configuration gives, if we may set it. */
  #setSubject(subject: string): void {
    this.state.subject.value = subject || this.subject;
    if (subject === '' && this.subject !== '' && this.state.moderator.value) {
      this.send(subjectMessage(this.room, this.subject));
    }
  }
}
