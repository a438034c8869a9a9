/** The captions of a viewer's channel. A new channel repeats the last few, which the log knows by their IDs. */
import { signal } from '@preact/signals';
import type { CaptionLog } from '../captions/log';
import { chunk } from '../loading/chunks';
import { label, string, type Json } from '../xmpp/json';
import type { Channel } from './channel';

const code = chunk(() => import('../captions/log'));

export class ViewerCaptions {
  /** undefined until captions have begun */
  readonly log = signal<CaptionLog | undefined>(undefined);
  /** keeps the captions in their order while the code loads */
  #last: Promise<unknown> = Promise.resolve();

  constructor(channel: Channel) {
    channel.listen((message) => {
      if (message['type'] !== 'caption' && message['captions'] !== true) return;
      this.#last = this.#last.then(() => this.#handle(message)).catch(() => undefined);
    });
  }

  async #handle({ type, id, name, language, text, interim, typed, gap }: Json): Promise<void> {
    const { CaptionLog } = await code.load();
    const log = (this.log.value ??= new CaptionLog());
    if (type !== 'caption') return;
    log.add({
      id: string(id),
      from: '',
      name: label(name),
      language: string(language),
      text: string(text, Infinity),
      interim: interim === true,
      typed: typed === true,
      gap: gap === true,
      time: new Date(),
    });
  }
}
