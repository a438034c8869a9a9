/** Decides which tiles are on which page. */
export interface Candidate {
  readonly screen: boolean;
  /** position among the raised hands, Infinity if the hand is not raised */
  readonly hand: number;
  /** 0 for the latest speaker, Infinity for somebody who has not spoken lately */
  readonly spoke: number;
  readonly video: boolean;
}

/**
 * Screens and raised hands come first. If not everybody fits, the first page also has the latest speaker, whatever the
 * number of hands, then earlier speakers and then cameras that are on. Otherwise tiles keep their order, so that they do
 * not move whenever somebody else speaks.
 * @param tiles in the order of arrival
 */
export function order<T extends Candidate>(tiles: readonly T[], perPage: number): T[] {
  if (tiles.length <= perPage) return sorted(tiles, ({ screen, hand }) => [Number(!screen), hand]);
  const important = sorted(tiles, ({ screen, hand, spoke, video }) => [Number(!screen), Number(spoke !== 0), hand, spoke, Number(!video)]);
  const first = new Set(important.slice(0, perPage));
  return sorted(tiles, (tile) => [Number(!first.has(tile)), Number(!tile.screen), tile.hand, Number(!first.has(tile) || tile.spoke === Infinity), Number(!tile.video)]);
}

/** The last page repeats tiles of the one before, so that every page is full. */
export function page<T>(ordered: readonly T[], perPage: number, index: number): T[] {
  const start = Math.max(0, Math.min(index * perPage, ordered.length - perPage));
  return ordered.slice(start, start + perPage);
}

/** Sorts stably by several keys. */
function sorted<T>(list: readonly T[], keysOf: (item: T) => number[]): T[] {
  const keyed = list.map((item) => ({ item, keys: keysOf(item) }));
  keyed.sort((a, b) => {
    const at = a.keys.findIndex((key, index) => key !== b.keys[index]);
    return at < 0 ? 0 : a.keys[at]! - b.keys[at]!;
  });
  return keyed.map(({ item }) => item);
}
