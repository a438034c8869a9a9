/**
 * How one node's page sends the person to another's: room, query and hash are kept, and the hash takes along where they come from. The page
 * that they come to takes that out again, tells it, and does not send them on, also when it is loaded anew: whoever measures wrongly
 * goes wrong once.
 */
import { milliseconds, type Candidate, type Nearest } from './nearest';
import { t } from '../settings/language';

export interface Arrival {
  /** label of the node that was left, and how far that is; 0 when it was not measured */
  readonly from: string;
  readonly was: number;
  /** how far this one is */
  readonly is: number;
  /** the name that the other page remembered */
  readonly name: string;
  /** the log-in that it remembered */
  readonly session?: string;
}

const PARAMETER = 'atoll.arrival';
const KEY = 'atoll.arrival';
/** Somebody who travels may be sent on after that. */
const REDIRECT_COOLDOWN = 3_600_000;

/** @param memory what this page remembers, and the other cannot know */
export function destination(to: Candidate, nearest: Nearest, rtts: ReadonlyMap<string, number>, at: Pick<URL, 'pathname' | 'search' | 'hash'>, memory: Pick<Arrival, 'name' | 'session'>): string {
  const arrival: Arrival = { from: nearest.label, was: round(rtts.get(nearest.node)), is: round(rtts.get(to.node)), ...memory };
  const hash = at.hash.replace(/^#/, '');
  const parameter = `${PARAMETER}=${encodeURIComponent(JSON.stringify(arrival))}`;
  return `${to.url}${at.pathname}${at.search}#${hash === '' ? parameter : `${hash}&${parameter}`}`;
}

/** @returns the hash without the mark, and the mark; null when there is none */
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
    // They came from somewhere all the same.
  }
  const number = (n: unknown): number => (typeof n === 'number' && n > 0 && n < 60_000 ? n : 0);
  const string = (s: unknown, maxLength: number): string => (typeof s === 'string' ? s.slice(0, maxLength) : '');
  const session = string(value.session, 8192);
  return { from: string(value.from, 48), was: number(value.was), is: number(value.is), name: string(value.name, 80), ...(session === '' ? {} : { session }) };
}

/** What the page tells of it. */
export function explain({ from, was, is }: Arrival, here: string): string {
  const near = milliseconds(is);
  if (is > 0 && was > 0 && from !== '') {
    return t('You were redirected to {here}, {near} away; {from} is {far} away.', { here, near, from, far: milliseconds(was) });
  }
  return is > 0 ? t('You were redirected to {here}, {near} away.', { here, near }) : t('You were redirected to {here}, which is closer.', { here });
}

/** Remembers for this tab that nobody is to be sent on, and returns what was remembered. */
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
    return arrival; // no storage, or not ours
  }
}

function round(rtt: number | undefined): number {
  return rtt === undefined ? 0 : Math.round(rtt * 10) / 10;
}
