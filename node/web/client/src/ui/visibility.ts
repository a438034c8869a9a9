/** Observes the size and visibility of remote tiles. */

interface Tile {
  source: string;
  screen: boolean;
  height: number;
  /** not scrolled away */
  inView: boolean;
}

/** The height is in device pixels, 0 for a hidden tile. */
export type VisibleTile = Pick<Tile, 'source' | 'screen' | 'height'>;

export class VisibilityObserver {
  readonly #tiles = new Map<Element, Tile>();
  readonly #sizes = new ResizeObserver((entries) => {
    for (const { target, contentRect } of entries) this.#set(target, { height: contentRect.height });
    this.#notify();
  });
  readonly #views = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) this.#set(target, { inView: isIntersecting });
    this.#notify();
  });

  /** @param changed is called with all tiles whenever one changes */
  constructor(private readonly changed: (tiles: readonly VisibleTile[]) => void) {}

  /** @returns a function that stops observing the element */
  watch(element: Element, source: string, screen: boolean): () => void {
    this.#tiles.set(element, { source, screen, height: 0, inView: true });
    this.#sizes.observe(element);
    this.#views.observe(element);
    return () => {
      this.#tiles.delete(element);
      this.#sizes.unobserve(element);
      this.#views.unobserve(element);
    };
  }

  #set(element: Element, change: Partial<Tile>): void {
    const tile = this.#tiles.get(element);
    if (tile) Object.assign(tile, change);
  }

  #notify(): void {
    this.changed([...this.#tiles.values()].map(({ source, screen, height, inView }) => ({ source, screen, height: inView ? height * devicePixelRatio : 0 })));
  }
}
