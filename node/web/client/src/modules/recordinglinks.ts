/** The links to the meeting's recordings. They survive a reload of the tab. After leaving, the start page has them (meeting/visit.ts). */
import { signal } from '@preact/signals';
import { meetingLink } from '../settings/address';
import { base } from '../settings/basepath';
import { t } from '../settings/language';
import { remember, remembered } from '../settings/storage';
import { list } from '../xmpp/json';
import { readLink, type RecordingLink } from '../xmpp/recording';
import type { Context } from './context';

const TOPIC = 'recording-link';
const MAX_LINKS = 20;

export class RecordingLinks {
  /** oldest first */
  readonly all = signal<readonly RecordingLink[]>([]);
  /** the latest link to a recording that had none */
  readonly added = signal<RecordingLink | null>(null);
  /** whether the dialog with the links is open */
  readonly shown = signal(false);
  /** id of a recording that has ended before its link arrived */
  #awaited = '';

  constructor(private readonly context: Pick<Context, 'config' | 'room' | 'notices'>) {
    this.all.value = stored(context.room);
  }

  /** Returns the address of the player. Like an invitation, it does not name a single node. */
  url({ token }: RecordingLink): string {
    const folder = base();
    return `${meetingLink(new URL('static/recording.html', folder), folder, this.context.config)}#${encodeURIComponent(token)}`;
  }

  /** A later link to the same recording replaces the earlier one, which expires sooner. */
  take(link: RecordingLink): void {
    const before = this.all.peek();
    const at = before.findIndex(({ id }) => id === link.id);
    this.all.value = at < 0 ? [...before, link].slice(-MAX_LINKS) : before.with(at, link);
    remember('recordings', JSON.stringify([this.context.room, ...this.all.peek()]));
    if (at < 0) this.added.value = link;
    if (link.id === this.#awaited) this.offer(link.id);
  }

  /** Shows a notice with the link to a recording that has ended, as soon as we have one. */
  offer(id: string): void {
    this.#awaited = this.#find(id) === '' ? id : '';
    if (this.#awaited !== '') return;
    this.context.notices.show({
      topic: TOPIC,
      text: t('Anyone with the link can watch the recording.'),
      action: { label: t('Open'), run: () => void open(this.#find(id), '_blank', 'noreferrer') },
      alternative: { label: t('Copy link'), run: () => void this.#copy(this.#find(id)) },
      duration: Infinity,
    });
  }

  /** The tab's next meeting must not show the links. This page still does. */
  forget(): void {
    remember('recordings', '');
  }

  #find(id: string): string {
    const link = this.all.peek().find((other) => other.id === id);
    return link ? this.url(link) : '';
  }

  async #copy(url: string): Promise<void> {
    try {
      await navigator.clipboard.writeText(url);
      this.context.notices.show({ topic: TOPIC, text: t('Copied.') });
    } catch {
      this.shown.value = true;
    }
  }
}

function stored(room: string): RecordingLink[] {
  try {
    const [of, ...links] = list(JSON.parse(remembered('recordings')));
    return of === room ? links.flatMap((link) => readLink(link) ?? []) : [];
  } catch {
    return [];
  }
}
