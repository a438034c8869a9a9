/** What recordings and live streams leave out. The node tells those who may record, also before one starts. */
import { effect, signal, untracked } from '@preact/signals';
import { nameOrDefault } from '../state/names';
import { t } from '../settings/language';
import { amount, label, list, readJsonMessage, record, string } from '../xmpp/json';
import { MODES, type Mode } from '../xmpp/recording';
import type { Context } from './context';

export const REASONS = {
  codec: 'The video of {names} is kept, but stays dark in the recording until the operator sets up ffmpeg.',
  encryption: 'Left out because of end-to-end encryption: {names}.',
  breakout: 'People in breakout rooms are left out.',
} as const;

const TOPIC = 'omissions';

interface Omission {
  readonly reason: keyof typeof REASONS;
  readonly who: readonly { readonly id: string; readonly name: string }[];
  /** how many are not named */
  readonly more: number;
}

export class Omissions {
  readonly #all = signal<readonly Omission[]>([]);
  /** each mode with each reason and each person that the user has been told of */
  #told = new Set<string>();

  constructor(
    private readonly context: Pick<Context, 'notices'>,
    recording: { readonly active: { readonly value: readonly string[] }; mayStop(mode: Mode): boolean },
  ) {
    effect(() => this.#announce(MODES.filter((mode) => recording.active.value.includes(mode) && recording.mayStop(mode))));
  }

  /** Takes a message from the room itself. */
  take(message: Element): void {
    const notice = readJsonMessage(message);
    if (notice['type'] !== 'recording_omissions') return;
    this.#all.value = list(notice['omissions']).map(record).flatMap(({ reason, who, more }) => {
      const named = list(who).map(record).map(({ id, name }) => ({ id: string(id), name: label(name) }));
      return Object.hasOwn(REASONS, string(reason)) ? [{ reason: reason as Omission['reason'], who: named, more: amount(more) }] : [];
    });
  }

  reset(): void {
    this.#all.value = [];
  }

  /** Returns a sentence for each reason that affects any of the modes. */
  texts(...modes: readonly Mode[]): string[] {
    return this.#affecting(modes).map(({ reason, who, more }) => {
      const names = [...who.map(({ id, name }) => nameOrDefault(name, id)), ...(more > 0 ? [t('{count} more', { count: more })] : [])];
      return t(REASONS[reason], { names: names.join(', ') });
    });
  }

  /** A live stream is made by ffmpeg, which takes every codec. */
  #affecting(modes: readonly Mode[]): Omission[] {
    return this.#all.value.filter(({ reason }) => modes.some((mode) => mode === 'file' || reason !== 'codec'));
  }

  /** The notice stays until it is closed or no longer true, because a presenter may be looking at another window. */
  #announce(modes: readonly Mode[]): void {
    const { notices } = this.context;
    const facts = modes.flatMap((mode) => this.#affecting([mode]).flatMap(({ reason, who }) => ['', ...who.map(({ id }) => id)].map((id) => `${mode} ${reason} ${id}`)));
    const isNews = facts.some((fact) => !this.#told.has(fact));
    this.#told = new Set(facts);
    const text = this.texts(...modes).join(' ');
    untracked(() => {
      if (text === '') notices.dismiss(TOPIC);
      else if (isNews || notices.isShown(TOPIC)) notices.show({ topic: TOPIC, text, duration: Infinity });
    });
  }
}
