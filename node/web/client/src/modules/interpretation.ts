/** Who interprets into which language. What follows from that is in listening.ts, which loads on demand. */
import { effect, signal } from '@preact/signals';
import { chunk } from '../loading/chunks';
import { list, record, string, type Json } from '../xmpp/json';
import type { Components } from './components';
import type { Context } from './context';
import type { Listening } from './listening';
import type { Module } from './module';

const code = chunk(() => import('./listening'));

export class Interpretation implements Module {
  readonly component = 'interpretation';
  /** whether the dialog is open */
  readonly open = signal(false);
  /** undefined until its code is there */
  readonly listening = signal<Listening | undefined>(undefined);

  constructor(
    private readonly context: Context,
    components: Components,
  ) {
    effect(() => {
      const loaded = code.loaded.value;
      if (loaded && !this.listening.peek()) this.listening.value = new loaded.Listening(context, components, this.open);
      else if (this.open.value || context.state.interpreters.value.length > 0) code.load().catch(() => undefined);
    });
  }

  show(open: boolean): void {
    this.open.value = open;
  }

  handleNotice(notice: Json): void {
    this.context.state.interpreters.value = list(notice['interpreters'])
      .map(record)
      .map(({ id, language, floor }) => ({ person: string(id), language: string(language), floor: floor === true }));
  }

  reset(): void {
    this.listening.peek()?.reset();
    this.handleNotice({});
  }
}
