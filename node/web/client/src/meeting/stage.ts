/**
 * Decides which videos are large. The speaker view shows one: the pinned video, else a shared screen, else the dominant
 * speaker's camera. In the tile view shared screens are large until the user puts them among the tiles.
 *
 * Videos are identified by source name.
 */
import { computed, effect, signal } from '@preact/signals';
import { cameraOf, screenOf } from '../bridge/messages';
import { remember, remembered } from '../settings/storage';
import type { State } from './state';

/** A speaker's video stays large for at least this many ms. */
const SPEAKER_HOLD = 2_000;

export interface Followed {
  /** camera of the last speaker, never our own; '' if we are alone */
  source: string;
  /** ms */
  since: number;
}

/**
 * @param speaker camera of the dominant speaker, which may be one's own or ''
 * @param cameras of the others
 */
export function follow(before: Followed, speaker: string, cameras: readonly string[], now: number): Followed {
  const speaks = cameras.includes(speaker);
  if (!cameras.includes(before.source)) {
    const source = speaks ? speaker : (cameras[0] ?? '');
    return source === before.source ? before : { source, since: now };
  }
  if (!speaks || speaker === before.source || now - before.since < SPEAKER_HOLD) return before;
  return { source: speaker, since: now };
}

export interface Choice {
  speakerView: boolean;
  /** '' for none */
  pinned: string;
  /** screens that were put among the tiles */
  among: readonly string[];
}

/**
 * @param cameras the others' cameras
 * @param screens the others' screens, latest last
 * @param speaker camera of the last speaker
 * @returns the large videos, none if all tiles have the same size
 */
export function onStage({ speakerView, pinned, among }: Choice, cameras: readonly string[], screens: readonly string[], speaker: string): readonly string[] {
  if (cameras.includes(pinned) || screens.includes(pinned)) return [pinned];
  const shown = screens.filter((screen) => !among.includes(screen));
  if (shown.length > 0) return speakerView ? shown.slice(-1) : shown;
  return speakerView && speaker !== '' ? [speaker] : [];
}

export class Stage {
  readonly #choice = signal<Choice>({ speakerView: remembered('view') === 'speaker', pinned: '', among: [] });
  readonly #screens = signal<readonly string[]>([]);
  readonly #followed = signal<Followed>({ source: '', since: 0 });
  #next: ReturnType<typeof setTimeout> | undefined;

  readonly #cameras = computed(() => this.state.participants.value.map(({ id }) => cameraOf(id)));
  readonly large = computed(() => onStage(this.#choice.value, this.#cameras.value, this.#screens.value, this.#followed.value.source));
  readonly pinned = computed(() => this.#choice.value.pinned);
  /** whether there is a speaker view, or will be as soon as others are there */
  readonly on = computed(() => this.#choice.value.speakerView || this.large.value.length > 0);

  constructor(private readonly state: State) {
    effect(() => this.#prune());
    effect(() => this.#follow());
  }

  /** Switches between speaker view and tile view. */
  toggle(): void {
    const speakerView = !this.on.value;
    this.#choice.value = { speakerView, pinned: '', among: speakerView ? [] : this.#screens.value };
    remember('view', speakerView ? 'speaker' : '');
  }

  /** Pins a video, or unpins it if it is pinned. */
  pin(source: string): void {
    this.#choice.value = { ...this.#choice.value, pinned: this.pinned.value === source ? '' : source };
  }

  /** @param place of the camera among those of the others, from 1 */
  pinAt(place: number): void {
    const camera = this.#cameras.value[place - 1];
    if (camera) this.pin(camera);
  }

  /** Forgets the choices for videos that are gone. While we reconnect, absent participants have not really left. */
  #prune(): void {
    const { participants, reconnecting } = this.state;
    const sharing = participants.value.filter((participant) => participant.sharing).map(({ id }) => screenOf(id));
    const before = this.#screens.peek();
    const screens = [...before.filter((screen) => sharing.includes(screen)), ...sharing.filter((screen) => !before.includes(screen))];
    if (screens.join() !== before.join()) this.#screens.value = screens;
    if (reconnecting.value) return;
    const { pinned, among, speakerView } = this.#choice.peek();
    const there = pinned === '' || screens.includes(pinned) || this.#cameras.value.includes(pinned);
    if (there && among.every((screen) => screens.includes(screen))) return;
    this.#choice.value = { speakerView, pinned: there ? pinned : '', among: among.filter((screen) => screens.includes(screen)) };
  }

  #follow(): void {
    clearTimeout(this.#next);
    const now = performance.now();
    const speaker = cameraOf(this.state.dominant.value);
    const cameras = this.#cameras.value;
    const followed = follow(this.#followed.peek(), speaker, cameras, now);
    this.#followed.value = followed;
    const waits = followed.source !== speaker && cameras.includes(speaker);
    if (waits) this.#next = setTimeout(() => this.#follow(), followed.since + SPEAKER_HOLD - now);
  }
}
