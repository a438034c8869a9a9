/** The line that a typist writes. Everybody sees it grow, and Enter or its length ends it. */
import { signal, type ReadonlySignal } from '@preact/signals';
import { TRANSCRIBER } from '../bridge/messages';
import { t } from '../settings/language';
import { randomHex } from '../settings/random';

export interface TypistHost {
  /** Sends by the bridge channel. @returns whether it is open */
  sendTo(endpoint: string, payload: object): boolean;
  /** undefined for a meeting in clear */
  readonly encryption?: { seal(text: string, to: string, context: string): Promise<string | undefined> } | undefined;
}

/** Keeps encrypted captions apart from chat messages. */
export const SEAL_CONTEXT = 'caption';
/** The node's limit, in characters. */
export const MAX_LINE_LENGTH = 500;
/** Past this length the end of a word ends the line, so that screen readers need not wait for Enter. */
export const WRAP_LENGTH = 120;
/** The node takes five messages a second. */
export const SEND_INTERVAL = 300;
/** The most lines that are kept in case the node refuses them. */
const MAX_KEPT = 20;

export class Typist {
  readonly draft = signal('');
  /** why text has not reached the others, '' if it has */
  readonly problem = signal('');
  #id = randomHex(8);
  /** what the others have got of the draft */
  #shown = '';
  #pause: ReturnType<typeof setTimeout> | undefined;
  /** the latest finished lines, by ID */
  readonly #finished = new Map<string, string>();

  constructor(
    private readonly host: TypistHost,
    private readonly language: ReadonlySignal<string>,
  ) {}

  edit(text: string): void {
    this.draft.value = text;
    if (text.length >= WRAP_LENGTH && /[\s。！？]$/.test(text)) this.finish();
    else this.#showDraft();
  }

  finish(): void {
    const text = this.draft.peek().trim();
    if (!this.#fits(text) || (text === '' && this.#shown === '')) return;
    const id = this.#id;
    [this.#id, this.#shown, this.draft.value] = [randomHex(8), '', ''];
    this.#finished.set(id, text);
    for (const oldest of [...this.#finished.keys()].slice(0, -MAX_KEPT)) this.#finished.delete(oldest);
    void this.#send(id, text, false);
  }

  /** A finished line returns to the input, so that nothing has to be typed again. */
  refused(id: string, reason: string): void {
    const text = this.#finished.get(id);
    this.#finished.delete(id);
    // With its old ID it replaces what the others have got of it.
    if (text && this.#shown === '') [this.#id, this.#shown] = [id, text];
    if (text) this.draft.value = `${text} ${this.draft.peek()}`;
    // A later message makes up for a draft that came too soon.
    if (reason === 'too-fast' && text === undefined) return;
    this.problem.value =
      reason === 'too-fast' ? t('Too many lines at once. Send this one again.') : t('Your text was not sent.');
  }

  #fits(text: string): boolean {
    const excess = Array.from(text).length - MAX_LINE_LENGTH;
    if (excess > 0) this.problem.value = t('A line can have at most {max} characters.', { max: MAX_LINE_LENGTH });
    return excess <= 0;
  }

  #showDraft(): void {
    const text = this.draft.peek().trim();
    if (!this.#fits(text) || this.#pause !== undefined || text === this.#shown) return;
    this.#pause = setTimeout(() => {
      this.#pause = undefined;
      this.#showDraft();
    }, SEND_INTERVAL);
    // Only a final caption can withdraw a line.
    if (text === '') {
      this.finish();
      return;
    }
    this.#shown = text;
    void this.#send(this.#id, text, true);
  }

  async #send(id: string, plain: string, interim: boolean): Promise<void> {
    const { encryption } = this.host;
    const text = encryption ? await encryption.seal(plain, '', SEAL_CONTEXT) : plain;
    const [language, sealed] = [this.language.peek(), encryption !== undefined];
    const message = { type: 'typed-caption', id, text, language, is_interim: interim, sealed };
    if (text !== undefined && this.host.sendTo(TRANSCRIBER, message)) this.problem.value = '';
    else this.refused(id, '');
  }
}
