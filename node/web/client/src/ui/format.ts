/** Dates, lengths and sizes in the user's locale. */
import { locales } from '../settings/languagechoice';

/** Returns '' for a date that is invalid or not set. */
export function dateAndTime(time: Date): string {
  return time.getTime() > 0 ? time.toLocaleString(locales(), { dateStyle: 'medium', timeStyle: 'short' }) : '';
}

export function megabytes(bytes: number): string {
  return Math.max(bytes / 1e6, 0.1).toLocaleString(locales(), { style: 'unit', unit: 'megabyte', maximumFractionDigits: 1 });
}

/** Returns '' for a date that is invalid or not set. */
export function date(time: Date): string {
  return time.getTime() > 0 ? time.toLocaleDateString(locales(), { dateStyle: 'medium' }) : '';
}

/** Returns a length with its unit. Beside a time of day, 11:31 would read as another. */
export function length(seconds: number): string {
  const [value, unit] = seconds < 60 ? [seconds, 'second'] : [seconds / 60, 'minute'];
  return value.toLocaleString(locales(), { style: 'unit', unit, maximumFractionDigits: 0 });
}

/** Joins the parts of a line of details that are there. */
export function details(...parts: readonly (string | false)[]): string {
  return parts.filter(Boolean).join(' · ');
}
