/** The captions that a page has received, in the order in which each began. */
import { computed, signal } from '@preact/signals';
import { t } from '../settings/language';
import { oneLine } from '../state/lines';
import type { Named } from '../state/marks';
import { nameOrDefault } from '../state/names';
import { string } from '../xmpp/json';

export interface Caption extends Named {
  /** A later caption with this ID replaces an interim one. */
  readonly id: string;
  /** endpoint id of the speaker or the typist, '' if it is not known */
  readonly from: string;
  /** a language tag, or '' */
  readonly language: string;
  readonly text: string;
  readonly interim: boolean;
  readonly typed: boolean;
  /** It stands for speech that could not be captioned. */
  readonly gap: boolean;
  readonly time: Date;
}

/** That is a day of one speaker. The oldest make way. */
export const MAX_CAPTIONS = 20_000;
/** The lines are cleared after this long without a caption. */
export const LINGER_TIME = 15_000;
const MAX_TEXT_LENGTH = 4_096;
const LINES = 2;
const ANNOUNCED = 10;

export class CaptionLog {
  readonly all = signal<readonly Caption[]>([]);
  /** the latest final captions, in the order in which they became final */
  readonly finals = signal<readonly Caption[]>([]);
  /** the caption that was accepted last */
  readonly latest = signal<Caption | null>(null);
  /** IDs of the captions that have changed last */
  readonly #fresh = signal<readonly string[]>([]);
  /** Two people who speak at once keep a line each, and the lines do not swap. */
  readonly lines = computed(() => {
    const fresh = this.#fresh.value;
    return this.all.value.filter(({ id }) => fresh.includes(id));
  });
  #linger: ReturnType<typeof setTimeout> | undefined;

  /** A final caption without text withdraws its interim one. Nothing changes a caption that is final. */
  add(received: Caption): void {
    const all = this.all.peek();
    const at = all.findLastIndex(({ id }) => id === received.id);
    const known = all[at];
    if (known?.interim === false) return;
    const text = string(oneLine(received.text).trim(), MAX_TEXT_LENGTH);
    const caption = { ...received, text, time: known?.time ?? received.time };
    const others = this.#fresh.peek().filter((id) => id !== caption.id);
    if (caption.text === '' && !caption.gap) {
      if (!known || caption.interim) return;
      this.all.value = all.toSpliced(at, 1);
      this.#fresh.value = others;
    } else {
      this.all.value = known ? all.with(at, caption) : [...all, caption].slice(-MAX_CAPTIONS);
      this.#fresh.value = [...others, caption.id].slice(-LINES);
      if (!caption.interim) this.finals.value = [...this.finals.peek(), caption].slice(-ANNOUNCED);
      clearTimeout(this.#linger);
      this.#linger = setTimeout(() => this.clearLines(), LINGER_TIME);
    }
    this.latest.value = caption;
  }

  clearLines(): void {
    clearTimeout(this.#linger);
    this.#fresh.value = [];
  }
}

export function speakerName({ name, from, typed }: Caption): string {
  if (name !== '' || from !== '') return nameOrDefault(name, from);
  return typed ? t('Captioner') : t('Participant');
}
