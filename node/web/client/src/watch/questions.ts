/** The published questions, the viewer's own ones and the invitation on stage. */
import { signal } from '@preact/signals';
import { randomHex } from '../settings/random';
import { list, record, string, type Json } from '../xmpp/json';
import { readQuestion, type Question } from '../xmpp/questions';
import type { Channel } from './channel';

/** In characters. */
export const MAX_QUESTION_LENGTH = 300;
export const MAX_ASKER_LENGTH = 50;
/** Longer than a node tries. */
const SEND_TIMEOUT = 20_000;
/** A node may confirm a question and die before another one has it. */
const REPEAT_TIME = 30_000;

export class Questions {
  readonly asking = signal(false);
  /** oldest first */
  readonly published = signal<readonly Question[]>([]);
  readonly mine = signal<readonly Question[]>([]);
  /** The text outlives the panel, and stays until the room has the question. */
  readonly draft = signal({ name: '', text: '' });
  /** the ref of the question that is on its way, or '' */
  readonly sending = signal('');
  /** the code of the last refusal, or '' */
  readonly refusal = signal('');
  /** '' unless the viewer is invited on stage */
  readonly grant = signal('');
  /** the room's MUC node, which comes with a grant; '' from a node of an older release */
  room = '';
  readonly #known = new Map<string, Question>();
  /** the messages to repeat, by ref */
  readonly #recent = new Map<string, Json>();
  #declined = '';

  constructor(private readonly channel: Pick<Channel, 'listen' | 'send'>) {
    channel.listen((message) => this.#handle(message));
  }

  edit(changes: { name?: string; text?: string }): void {
    this.draft.value = { ...this.draft.value, ...changes };
  }

  ask(): void {
    const [name, text] = [this.draft.value.name.trim(), this.draft.value.text.trim()];
    if (this.sending.value !== '') return;
    const isTooLong = Array.from(text).length > MAX_QUESTION_LENGTH || Array.from(name).length > MAX_ASKER_LENGTH;
    this.refusal.value = text === '' ? 'invalid' : isTooLong ? 'too-long' : '';
    if (this.refusal.value !== '') return;
    const message = { type: 'ask', ref: randomHex(8), name, text };
    this.sending.value = message.ref;
    this.#recent.set(message.ref, message);
    this.channel.send(message);
    setTimeout(() => this.#refuse(message.ref, 'unavailable'), SEND_TIMEOUT);
    setTimeout(() => this.#recent.delete(message.ref), REPEAT_TIME);
  }

  decline(): void {
    [this.#declined, this.grant.value] = [this.grant.value, ''];
    this.channel.send({ type: 'decline' });
  }

  #handle(message: Json): void {
    switch (message['type']) {
      case 'welcome':
        for (const recent of this.#recent.values()) this.channel.send(recent);
        return;
      case 'question': {
        const question = readQuestion(message);
        this.#known.set(question.id, question);
        return this.#list(this.published.value.map(({ id }) => id));
      }
      case 'index': {
        const ids = list(message['questions']).map((id) => string(id));
        for (const id of this.#known.keys()) if (!ids.includes(id)) this.#known.delete(id);
        this.asking.value = message['asking'] === true;
        return this.#list(ids);
      }
      case 'mine':
        this.room = string(message['room'], 1_024);
        return this.#handleMine(list(message['questions']), string(message['grant']));
      case 'refused':
        return this.#refuse(string(message['ref']), string(message['code']));
    }
  }

  #list(ids: readonly string[]): void {
    this.published.value = ids.flatMap((id) => this.#known.get(id) ?? []);
  }

  #handleMine(questions: readonly unknown[], grant: string): void {
    this.mine.value = questions.map(readQuestion);
    if (questions.some((question) => record(question)['ref'] === this.sending.value)) {
      this.sending.value = '';
      this.edit({ text: '' });
    }
    if (grant !== '' && grant === this.#declined) this.channel.send({ type: 'decline' });
    else this.grant.value = grant;
  }

  #refuse(ref: string, code: string): void {
    if (ref === '' || ref !== this.sending.value) return;
    this.#recent.delete(ref);
    [this.sending.value, this.refusal.value] = ['', code];
  }
}
