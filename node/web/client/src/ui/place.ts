import type { Place } from '../layout/grid';

/** Returns the style by which an element of the class `placed` is positioned. */
export function placeStyle({ left, top, width, height }: Place): Record<string, string> {
  return { '--left': `${left}px`, '--top': `${top}px`, '--width': `${width}px`, '--height': `${height}px` };
}
