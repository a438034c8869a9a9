/** The parts of text files in which nothing that users type or say can pass for something else. */
import { publicTitle } from '../rooms/name';
import { t } from '../settings/language';
import { badgeText, kindsOf } from '../state/badgetexts';
import { oneLine, plainLines } from '../state/lines';
import { badgeOf, bearersOf, type Named } from '../state/marks';
import { nameOrDefault } from '../state/names';
import { download } from './download';

/** With it, editors and browsers do not guess the encoding. */
const BYTE_ORDER_MARK = '\uFEFF';

/** Saves `<name>-<date>.txt`. */
export function downloadText(name: string, now: Date, text: string): void {
  const content = new Blob([BYTE_ORDER_MARK, text], { type: 'text/plain;charset=utf-8' });
  download(`${name}-${localTime(now).slice(0, 10)}.txt`, content);
}

export function heading(title: string, now: Date): string[] {
  return [`# ${oneLine(publicTitle(title)) || t('Meeting')}`, `# ${localTime(now)} ${utcOffset(now)}`, ''];
}

/**
 * Returns what writes a person's marks and name, which must end their line.
 * @param people everybody in the file @param logins whether the server has logins
 */
export function introducer(people: readonly Named[], logins: boolean): (who: Named, endpoint: string) => string {
  const bearers = bearersOf(people);
  return (who, endpoint) => {
    const badge = badgeOf(who, logins, bearers);
    const marks = kindsOf(badge).map(badgeText).join(', ') || t('Participant');
    return `[${`${marks} ${badge.tag}`.trim()}] ${oneLine(nameOrDefault(who.name, endpoint))}`;
  };
}

/** Returns a time such as `2026-12-30 09:05:00` in the user's zone. */
export function localTime(time: Date): string {
  const shifted = new Date(time.getTime() - time.getTimezoneOffset() * 60_000);
  return Number.isNaN(shifted.getTime()) ? '?' : shifted.toISOString().slice(0, 19).replace('T', ' ');
}

function utcOffset(time: Date): string {
  const minutes = -time.getTimezoneOffset();
  return `UTC${minutes < 0 ? '-' : '+'}${new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16)}`;
}

export function quoted(body: string): string[] {
  return plainLines(body).map((line) => `  > ${line}`);
}
