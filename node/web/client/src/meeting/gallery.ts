/** Decides which videos are on the screen, where they are, and at which height they are requested. */
import { computed, effect, signal } from '@preact/signals';
import { wantedHeight, type Wanted } from '../bridge/constraints';
import { arrange } from '../layout/arrange';
import { DATA_SAVER, DESKTOP, fit, MINIMAL, PHONE } from '../layout/budget';
import type { Place, Size } from '../layout/grid';
import { order, page, type Candidate } from '../layout/pages';
import { rememberedSwitch } from '../settings/storage';
import { pageHidden } from '../settings/visibility';
import type { Stage } from './stage';
import { BOARD, OWN_SCREEN, type Participant, type State } from '../state/state';

/** A remote camera or screen, or our own screen. */
export interface Video extends Candidate {
  readonly source: string;
  /** undefined for our own screen and the whiteboard */
  readonly owner: Participant | undefined;
}

export interface Viewport {
  /** the space for the videos in CSS pixels, 0 x 0 while a panel covers it */
  readonly box: Size;
  readonly pixelRatio: number;
  readonly phone: boolean;
}

const MAX_RECENT_SPEAKERS = DESKTOP.tiles;
const PICTURE_IN_PICTURE_HEIGHT = 360;

export class Gallery {
  readonly dataSaver = rememberedSwitch('dataSaver', (navigator as { connection?: { saveData?: boolean } }).connection?.saveData ?? false);
  /** Requests no cameras, only screens. */
  readonly audioOnly = signal(false);
  /** the greatest height at which a camera is requested */
  readonly maxHeight = signal(Infinity);
  /** the most videos of others that are shown at once */
  readonly lastN = signal(Infinity);
  /** whether tiles are shown beside the large videos */
  readonly filmstrip = signal(true);
  readonly fullScreen = signal(false);
  readonly pictureInPicture = signal(false);
  readonly #viewport = signal<Viewport>({ box: { width: 1280, height: 720 }, pixelRatio: 1, phone: false });
  readonly #covered = signal(true);
  readonly #page = signal(0);
  /** endpoint ids, the latest first */
  readonly #speakers = signal<readonly string[]>([]);

  readonly budget = computed(() => {
    const relief = this.state.relief.value;
    if (relief > 1) return MINIMAL;
    if (relief > 0 || this.dataSaver.value) return DATA_SAVER;
    return this.#viewport.value.phone ? PHONE : DESKTOP;
  });
  /** the most tiles, with the self view */
  readonly #limit = computed(() => Math.min(this.budget.value.tiles, this.lastN.value + 1));
  readonly #videos = computed(() => this.#list());
  readonly #large = computed(() => this.stage.large.value.flatMap((source) => this.#videos.value.find((video) => video.source === source) ?? []));
  readonly #arrangement = computed(() => {
    const large = this.#large.value;
    return arrange(this.#viewport.value.box, {
      large: large.length,
      cameras: large.every(({ screen, owner }) => !screen && owner),
      tiles: this.#videos.value.length - large.length + 1,
      limit: this.#limit.value,
      fullScreen: this.fullScreen.value || !this.filmstrip.value,
    });
  });
  readonly #perPage = computed(() => Math.max(0, this.#arrangement.value.tiles.length - 1));
  readonly #small = computed(() => order(this.#videos.value.filter((video) => !this.#large.value.includes(video)), this.#perPage.value));

  /** undefined if all tiles fit; `index` counts from 0 */
  readonly pager = computed(() => {
    const place = this.#arrangement.value.pager;
    if (!place) return undefined;
    const count = Math.ceil(this.#small.value.length / this.#perPage.value);
    return { place, count, index: Math.min(this.#page.value, count - 1) };
  });

  /** every video in the order of arrival, with a place if it is on the screen */
  readonly tiles = computed((): readonly { video: Video; large: boolean; place: Place | undefined }[] => {
    const { large, tiles } = this.#arrangement.value;
    const shown = page(this.#small.value, this.#perPage.value, this.pager.value?.index ?? 0);
    return this.#videos.value.map((video) => {
      const enlarged = large[this.#large.value.indexOf(video)];
      return { video, large: enlarged !== undefined, place: enlarged ?? tiles[shown.indexOf(video)] };
    });
  });

  /** the place of the first large video */
  readonly front = computed(() => this.#arrangement.value.large[0]);

  readonly selfView = computed(() => this.#arrangement.value.tiles.at(-1));

  /** the video for picture-in-picture */
  readonly featured = computed(() => this.#large.value.find(({ owner }) => owner) ?? this.#videos.value.find(({ source }) => source === this.stage.speaker.value));

  readonly wanted = computed((): Wanted => {
    const visible = !this.#covered.value && !pageHidden.value;
    const floating = this.pictureInPicture.value ? this.featured.value : undefined;
    const maxHeight = this.audioOnly.value ? 0 : this.maxHeight.value;
    const requests = this.tiles.value.filter(({ video }) => video.owner).map(({ video, large, place }) => {
      const pixels = visible && place ? place.height * this.#viewport.value.pixelRatio : 0;
      // Whether a screen can be read depends on its size to the eye, not on the density of the display.
      const apparent = pixels && (large ? Infinity : Math.min(place!.height, (place!.width * 9) / 16));
      const height = wantedHeight(Math.max(video.screen ? apparent : pixels, video === floating ? PICTURE_IN_PICTURE_HEIGHT : 0), video.screen);
      // A receiver that cannot decode asks for keyframes all the time, which costs everybody bandwidth.
      const limit = this.state.unreadable.value.has(video.owner!.id) ? 0 : video.screen ? Infinity : maxHeight;
      return { video, large: large || video === floating, height: Math.min(height, limit) };
    });
    // A camera that is off keeps its request, so that it appears without a round trip when it is turned on.
    const cameras = requests.filter(({ video, height }) => !video.screen && height > 0);
    const sending = cameras.filter(({ video }) => video.video);
    for (const counted of [sending, ...cameras.filter(({ video }) => !video.video).map((camera) => [camera])]) {
      fit(counted, this.budget.value, this.state.participants.value.length).forEach((height, index) => (counted[index]!.height = height));
    }
    const heights = Object.fromEntries(requests.map(({ video, height }) => [video.source, height]));
    return { heights, onStage: this.stage.large.value.filter((source) => !this.state.surfaces.value.includes(source)), ...(this.state.encrypted.value && { listedOnly: true }) };
  });

  /** @param sharing returns whether we share our screen */
  constructor(
    private readonly state: State,
    private readonly stage: Stage,
    private readonly sharing: () => boolean,
  ) {
    state.dominant.subscribe((speaker) => {
      if (speaker === '' || speaker === state.endpoint.value) return;
      this.#speakers.value = [speaker, ...this.#speakers.value.filter((id) => id !== speaker)].slice(0, MAX_RECENT_SPEAKERS);
    });
    stage.on.subscribe(() => (this.#page.value = 0));
    effect(() => {
      if (stage.large.value.length === 0) this.fullScreen.value = false;
    });
  }

  /** While the videos are covered they keep their layout, so that they return unchanged. */
  setViewport(viewport: Viewport): void {
    const covered = viewport.box.width === 0 || viewport.box.height === 0;
    if (!covered) this.#viewport.value = viewport;
    this.#covered.value = covered;
  }

  /** Turns the page, and wraps around at both ends. */
  turn(pages: number): void {
    const pager = this.pager.value;
    if (pager) this.#page.value = (pager.index + pages + pager.count) % pager.count;
  }

  /** Pins or unpins a camera. @param position in the tile view, from 1 */
  pinAt(position: number): void {
    const cameras = this.#videos.value.filter(({ owner, screen }) => owner && !screen);
    const { tiles } = arrange(this.#viewport.value.box, { large: 0, cameras: true, tiles: cameras.length + 1, limit: this.#limit.value, fullScreen: false });
    const camera = order(cameras, tiles.length - 1)[position - 1];
    if (camera) this.stage.pin(camera.source);
  }

  #list(): Video[] {
    const positions = (ids: readonly string[]): Map<string, number> => new Map(ids.map((id, index) => [id, index]));
    const [hands, speakers] = [positions(this.state.hands.value), positions(this.#speakers.value)];
    const participants = this.state.participants.value;
    const screen = { screen: true, hand: Infinity, spoke: Infinity, video: true };
    return [
      ...participants.map((owner) => ({
        source: owner.camera,
        owner,
        screen: false,
        hand: hands.get(owner.id) ?? Infinity,
        spoke: speakers.get(owner.id) ?? Infinity,
        video: !owner.videoMuted,
      })),
      ...participants.filter(({ sharing }) => sharing).map((owner) => ({ ...screen, source: owner.screen, owner })),
      ...(this.state.surfaces.value.includes(BOARD) ? [{ ...screen, source: BOARD, owner: undefined }] : []),
      // The presenter's own screen is only a confirmation, so it does not displace a face.
      ...(this.sharing() ? [{ ...screen, screen: false, video: false, source: OWN_SCREEN, owner: undefined }] : []),
    ];
  }
}
