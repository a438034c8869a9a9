/**
 * Redirects from one node's page to another's. Room, query and hash are kept, and a parameter in the hash says where
 * the user comes from. The target page removes that parameter, shows a notice and does not redirect again, even after a
 * reload. A wrong measurement therefore causes at most one redirect.
 */
import { milliseconds, type Candidate, type Nearest } from './nearest';
import { t } from '../settings/language';

export interface Arrival {
  /** label of the previous node; `was` is the RTT to it, 0 if not measured */
  readonly from: string;
  readonly was: number;
  /** RTT to this node */
  readonly is: number;
  /** the display name that the previous page had stored */
  readonly name: string;
  /** the session token that it had stored */
  readonly session?: string;
}

const PARAMETER = 'atoll.arrival';
const KEY = 'atoll.arrival';
/** After this time a user, who may have travelled, can be redirected again. */
const REDIRECT_COOLDOWN = 3_600_000;

/** @param memory this origin's stored values, which the other origin cannot read */
export function destination(to: Candidate, nearest: Nearest, rtts: ReadonlyMap<string, number>, at: Pick<URL, 'pathname' | 'search' | 'hash'>, memory: Pick<Arrival, 'name' | 'session'>): string {
  const arrival: Arrival = { from: nearest.label, was: round(rtts.get(nearest.node)), is: round(rtts.get(to.node)), ...memory };
  const hash = at.hash.replace(/^#/, '');
  const parameter = `${PARAMETER}=${encodeURIComponent(JSON.stringify(arrival))}`;
  return `${to.url}${at.pathname}${at.search}#${hash === '' ? parameter : `${hash}&${parameter}`}`;
}

/** @returns the hash without the arrival parameter, and the arrival, or null if there is none */
export function takeArrival(hash: string): { hash: string; arrival: Arrival | null } {
  const parts = hash.replace(/^#/, '').split('&');
  const rest = parts.filter((part) => !part.startsWith(`${PARAMETER}=`));
  const parameter = parts.find((part) => part.startsWith(`${PARAMETER}=`));
  const kept = rest.join('&');
  return { hash: kept === '' ? '' : `#${kept}`, arrival: parameter === undefined ? null : readArrival(parameter.slice(PARAMETER.length + 1)) };
}

function readArrival(text: string): Arrival {
  let value: Partial<Record<keyof Arrival, unknown>> = {};
  try {
    const parsed: unknown = JSON.parse(decodeURIComponent(text));
    if (typeof parsed === 'object' && parsed !== null) value = parsed;
  } catch {
    // A malformed parameter still marks a redirect.
  }
  const number = (n: unknown): number => (typeof n === 'number' && n > 0 && n < 60_000 ? n : 0);
  const string = (s: unknown, maxLength: number): string => (typeof s === 'string' ? s.slice(0, maxLength) : '');
  const session = string(value.session, 8192);
  return { from: string(value.from, 48), was: number(value.was), is: number(value.is), name: string(value.name, 80), ...(session === '' ? {} : { session }) };
}

/** Returns the notice that explains a redirect. */
export function explain({ from, was, is }: Arrival, here: string): string {
  const near = milliseconds(is);
  if (is > 0 && was > 0 && from !== '') {
    return t('You were redirected to {here}, {near} away; {from} is {far} away.', { here, near, from, far: milliseconds(was) });
  }
  return is > 0 ? t('You were redirected to {here}, {near} away.', { here, near }) : t('You were redirected to {here}, which is closer.', { here });
}

/** Stores an arrival for this tab, to prevent further redirects, and returns the stored arrival. */
export function settle(arrival: Arrival | null, now = Date.now()): Arrival | null {
  try {
    if (arrival !== null) {
      sessionStorage.setItem(KEY, JSON.stringify({ ...arrival, session: undefined, at: now }));
      return arrival;
    }
    const text = sessionStorage.getItem(KEY);
    if (text === null) return null;
    const { at } = JSON.parse(text) as { at?: unknown };
    return typeof at === 'number' && now - at < REDIRECT_COOLDOWN && now >= at ? readArrival(encodeURIComponent(text)) : null;
  } catch {
    return arrival; // storage is blocked or holds something else
  }
}

function round(rtt: number | undefined): number {
  return rtt === undefined ? 0 : Math.round(rtt * 10) / 10;
}
