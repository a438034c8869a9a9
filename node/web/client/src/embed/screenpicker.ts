/** Electron has no picker for getDisplayMedia, so Jitsi's desktop app lists the screens and asks the page to offer them. */
import { signal } from '@preact/signals';
import { label, list, record, string } from '../xmpp/json';
import type { Channel } from './channel';

export interface ScreenSource {
  readonly id: string;
  readonly name: string;
  /** a data URL, '' for none */
  readonly thumbnail: string;
}

const THUMBNAIL_SIZE = { width: 300, height: 300 };

export class ScreenPicker {
  /** null while the user is not being asked */
  readonly sources = signal<readonly ScreenSource[] | null>(null);
  #resolve: ((answer: object) => void) | undefined;

  constructor(private readonly channel: Pick<Channel, 'request'>) {}

  /** Resolves with the answer to the app's request. */
  async open(): Promise<object> {
    const { sources } = record(await this.channel.request({ name: '_request-desktop-sources', options: { types: ['screen', 'window'], thumbnailSize: THUMBNAIL_SIZE } }));
    this.choose(undefined);
    this.sources.value = list(sources).map(record).map(({ id, name, thumbnail }) => ({ id: string(id), name: label(name), thumbnail: string(record(thumbnail)['dataUrl'], Infinity) }));
    return new Promise((resolve) => (this.#resolve = resolve));
  }

  /** @param source undefined if the user cancels */
  choose(source: ScreenSource | undefined): void {
    this.#resolve?.({ source: source ? { id: source.id, name: source.name } : null, screenShareAudio: false });
    this.#resolve = undefined;
    this.sources.value = null;
  }
}
