import { csv, type Cell } from './csv';

/** The browser reads the file some time after the click. */
const KEEP_FOR = 60_000;

/** Saves a table as `<name>-<date>.csv`. */
export function downloadCsv(name: string, rows: readonly (readonly Cell[])[]): void {
  const href = URL.createObjectURL(new Blob([csv(rows)], { type: 'text/csv;charset=utf-8' }));
  Object.assign(document.createElement('a'), { href, download: `${name}-${new Date().toISOString().slice(0, 10)}.csv` }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEEP_FOR);
}
