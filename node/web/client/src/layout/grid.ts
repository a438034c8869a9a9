/** Lays out tiles in a box, as large as possible. */
export interface Layout {
  columns: number;
  width: number;
  height: number;
}

const WIDE = 16 / 9;

/**
 * @param gap pixels between tiles
 * @param narrowest width by height that a tile may be cut to at the sides
 */
export function layout(tiles: number, width: number, height: number, gap: number, narrowest = WIDE): Layout {
  let best: Layout = { columns: 1, width: 0, height: 0 };
  for (let columns = 1; columns <= Math.max(tiles, 1); columns++) {
    const rows = Math.max(1, Math.ceil(tiles / columns));
    const widest = Math.max(0, (width - gap * (columns - 1)) / columns);
    const highest = Math.max(0, (height - gap * (rows - 1)) / rows);
    const h = Math.floor(Math.min(highest, widest / narrowest));
    const w = Math.floor(Math.min(widest, h * WIDE));
    if (weight(w, h) > weight(best.width, best.height)) best = { columns, width: w, height: h };
  }
  return best;
}

export interface Size {
  width: number;
  height: number;
}

export interface Place extends Size {
  left: number;
  top: number;
}

/** Returns the positions of a layout's tiles, centred in the box. The last row is centred too. */
export function places(tiles: number, box: Size, gap: number, { columns, width, height }: Layout): Place[] {
  const rows = Math.ceil(tiles / columns);
  const before = (all: number, count: number, size: number): number => Math.round((all - count * (size + gap) + gap) / 2);
  return Array.from({ length: tiles }, (_, index) => {
    const row = Math.floor(index / columns);
    const inRow = Math.min(columns, tiles - row * columns);
    return {
      left: before(box.width, inRow, width) + (index % columns) * (width + gap),
      top: before(box.height, rows, height) + row * (height + gap),
      width,
      height,
    };
  });
}

/** Height counts more than width: a face grows with the tile's height, while extra width shows only background. */
function weight(width: number, height: number): number {
  return width * height ** 1.5;
}
