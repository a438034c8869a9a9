/** Positions the large videos, one page of tiles and the pager in a box. The self view is the last tile of every page. */
import { layout, places, type Place, type Size } from './grid';

const GAP = 8;
/** Cameras are cropped at the sides, down to a square, rather than shrunk. Screens are never cropped. */
const SQUARE = 1;
/** The smallest tile of the tile view, which still shows a face and a name. */
export const MIN_TILE: Size = { width: 150, height: 120 };
/** The height of a strip tile as a fraction of the box's, within limits in pixels. */
const STRIP = 0.15;
const STRIP_MIN = 108;
const STRIP_MAX = 200;
const PAGER_HEIGHT = 44;
/** the self view and one other tile */
const MIN_TILES = 2;

export interface Content {
  /** the number of large videos */
  readonly large: number;
  /** whether all of them are cameras */
  readonly cameras: boolean;
  /** the number of other tiles, with the self view */
  readonly tiles: number;
  /** the most tiles and large videos at once */
  readonly limit: number;
  /** Only the large videos are shown. */
  readonly fullScreen: boolean;
}

export interface Arrangement {
  readonly large: readonly Place[];
  readonly tiles: readonly Place[];
  /** undefined if all tiles fit */
  readonly pager: Place | undefined;
}

export function arrange(box: Size, content: Content): Arrangement {
  const whole = { left: 0, top: 0, ...box };
  const enlarged = (area: Place): Place[] => fill(area, content.large, content.cameras ? SQUARE : undefined);
  if (content.large === 0) return { large: [], ...paged(whole, content, MIN_TILE, (area, count) => fill(area, count, SQUARE)) };
  if (content.fullScreen) return { large: enlarged(whole), tiles: [], pager: undefined };

  const height = Math.round(Math.min(STRIP_MAX, Math.max(STRIP_MIN, box.height * STRIP)));
  if (box.width >= box.height) {
    const tile = { width: Math.round((height * 16) / 9), height };
    const column = { left: box.width - tile.width, top: 0, width: tile.width, height: box.height };
    const strip = paged(column, content, tile, (area, count) => within(area, count, 1, tile));
    return { large: enlarged({ ...whole, width: Math.max(0, column.left - GAP) }), ...strip };
  }
  const square = { width: height, height };
  const overflows = content.tiles > capacity({ width: box.width, height }, square, content);
  const rowHeight = height + (overflows ? PAGER_HEIGHT : 0);
  const row = { left: 0, top: box.height - rowHeight, width: box.width, height: rowHeight };
  const strip = paged(row, content, square, (area, count) => within(area, count, count, { width: Math.round((height * 4) / 3), height }));
  return { large: enlarged({ ...whole, height: Math.max(0, row.top - GAP) }), ...strip };
}

function capacity(area: Size, smallest: Size, { limit, large }: Content): number {
  const fit = (space: number, size: number): number => Math.max(1, Math.floor((space + GAP) / (size + GAP)));
  return Math.max(MIN_TILES, Math.min(limit - large, fit(area.width, smallest.width) * fit(area.height, smallest.height)));
}

/** Puts all tiles into an area, or else as many as fit above the pager. */
function paged(area: Place, content: Content, smallest: Size, place: (area: Place, count: number) => Place[]): Omit<Arrangement, 'large'> {
  if (content.tiles <= capacity(area, smallest, content)) return { tiles: place(area, content.tiles), pager: undefined };
  const above = { ...area, height: Math.max(0, area.height - PAGER_HEIGHT) };
  return { tiles: place(above, capacity(above, smallest, content)), pager: { ...area, top: area.top + above.height, height: PAGER_HEIGHT } };
}

function fill(area: Place, count: number, narrowest: number | undefined): Place[] {
  return shifted(area, places(count, area, GAP, layout(count, area.width, area.height, GAP, narrowest)));
}

/** Places tiles of at most a given size. */
function within(area: Place, count: number, columns: number, largest: Size): Place[] {
  const share = (space: number, parts: number): number => Math.max(0, Math.floor((space + GAP) / parts - GAP));
  const size = { width: Math.min(largest.width, share(area.width, columns)), height: Math.min(largest.height, share(area.height, count / columns)) };
  return shifted(area, places(count, area, GAP, { columns, ...size }));
}

function shifted(area: Place, all: readonly Place[]): Place[] {
  return all.map((place) => ({ ...place, left: area.left + place.left, top: area.top + place.top }));
}
