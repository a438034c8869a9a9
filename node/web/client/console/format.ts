/** Numbers, times and names as the console writes them. */

const SPACE = '\u00a0';

export function count(n: number, one: string, many = `${one}s`): string {
  return `${n.toLocaleString('en')}${SPACE}${n === 1 ? one : many}`;
}

/** One decimal below ten. */
export function round(n: number): string {
  return n < 10 ? String(Number(n.toFixed(1))) : Math.round(n).toLocaleString('en');
}

export const percent = (share: number) => `${round(100 * share)}${SPACE}%`;
export const ms = (n: number) => `${round(n)}${SPACE}ms`;
export const bitrate = (kbps: number) =>
  kbps < 1000 ? `${Math.round(kbps)}${SPACE}kbit/s` : `${round(kbps / 1000)}${SPACE}Mbit/s`;

export function duration(seconds: number): string {
  const s = Math.max(0, Math.round(seconds));
  const of = (size: number, unit: string, within = Infinity) => `${Math.floor((s % within) / size)}${SPACE}${unit}`;
  if (s < 60) return of(1, 's');
  if (s < 3600) return `${of(60, 'min')} ${of(1, 's', 60)}`;
  if (s < 86_400) return `${of(3600, 'h')} ${of(60, 'min', 3600)}`;
  return `${of(86_400, 'd')} ${of(3600, 'h', 86_400)}`;
}

/** The reader's local time, as 2026-03-04T10:00:00. */
export function localTime(time: string | number): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return '';
  return new Date(date.getTime() - 60_000 * date.getTimezoneOffset()).toISOString().slice(0, 19);
}

export const clock = (time: string | number) => localTime(time).slice(11);
export const dayAndClock = (time: string | number) => localTime(time).replace('T', SPACE);

/** A session's ID as the meeting's page shows it. */
export const shortID = (id: string) => id.slice(0, 12).replace(/(.{4})(?=.)/g, '$1-');

export function titledRoom(jid: string, title?: string): string {
  return title ? `${roomName(jid)} (${title})` : roomName(jid);
}

/** Turns a room's JID into name or tenant/name, as people type it. */
export function roomName(jid: string): string {
  const path = jid.replace(/@[^@]*$/, '').replace(/^\[([^\]]+)\]/, '$1/');
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}

/** Spells out the characters that would reorder, break or hide text. Joiners stay, because scripts and emoji need them. */
export function visible(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}\u200b\ufeff]/gu,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

const collator = new Intl.Collator('en', { numeric: true });
export const byName = (a: string, b: string) => collator.compare(a, b);

export function shorten(text: string, length: number): string {
  const characters = Array.from(text);
  return characters.length > length ? `${characters.slice(0, length - 1).join('')}…` : text;
}
