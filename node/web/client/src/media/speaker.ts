/**
 * The audio output. Safari lets a page choose the speaker of an element only during a click, so the elements for all
 * possible participants are created and routed in one, and lent to the tiles later.
 */
import { signal } from '@preact/signals';
import { SLOTS_PER_KIND } from '../bridge/slots';
import { remember, remembered } from '../settings/storage';
import { wave, type Tone } from './tones';

export class Speaker {
  /** id of the device, '' for the browser's choice */
  readonly chosen = signal(remembered('speaker'));
  /** gives the volume of a participant, from 0 to 1; the function may read signals */
  readonly volumeOf = signal<(endpoint: string) => number>(() => 1);
  readonly #players: HTMLAudioElement[] = [];
  readonly #spare: HTMLAudioElement[] = [];
  #tonePlayer: HTMLAudioElement | undefined;

  /** Whether the browser lets the user choose a speaker. */
  static get selectable(): boolean {
    return 'setSinkId' in HTMLMediaElement.prototype;
  }

  /** Call this from a click handler. */
  choose(id: string): void {
    this.chosen.value = id;
    remember('speaker', id);
    this.prepare();
  }

  /** Routes all present and future audio to the chosen speaker. Call this from a click handler. */
  prepare(): void {
    while (this.chosen.peek() !== '' && this.#players.length <= SLOTS_PER_KIND) this.#spare.push(this.#create());
    for (const player of this.#players) this.#route(player);
  }

  /** Returns to the browser's choice for this meeting, because the chosen speaker is gone. */
  fallBack(): void {
    this.chosen.value = '';
    this.prepare();
  }

  borrow(): HTMLAudioElement {
    const player = this.#spare.pop() ?? this.#create();
    this.#route(player);
    return player;
  }

  giveBack(player: HTMLAudioElement): void {
    player.remove();
    setVolume(player, 1);
    this.#spare.push(player);
  }

  play(tone: Tone): void {
    const player = (this.#tonePlayer ??= document.body.appendChild(this.borrow()));
    this.#route(player);
    URL.revokeObjectURL(player.src);
    player.dataset['tone'] = tone;
    player.src = URL.createObjectURL(new Blob([wave(tone)], { type: 'audio/wav' }));
    // A sound that the browser blocks, or that the next one cuts off, is not worth a message.
    player.play().catch(() => undefined);
  }

  #create(): HTMLAudioElement {
    const player = new Audio();
    this.#players.push(player);
    return player;
  }

  #route(player: HTMLAudioElement): void {
    const id = this.chosen.peek();
    if (Speaker.selectable && player.sinkId !== id) player.setSinkId(id).catch((error: unknown) => console.warn('speaker not used', error));
  }
}

export function setVolume(player: HTMLAudioElement, volume: number): void {
  player.volume = volume;
  // iOS keeps the volume at 1. Silence is the better choice there than two voices that are equally loud.
  player.muted = volume < 1 && player.volume === 1;
}
