/**
 * The seats that this browser has in meetings. A seat's token makes the user the same person in another tab and after
 * leaving. Each belongs to a holder (see identityIn), so that a site's users stay apart in one browser.
 */
import { remember, rememberedJson } from '../settings/storage';
import { amount, list, record, string } from '../xmpp/json';

export const MAX_SEATS = 50;
/** In ms since the room last sent the token. */
export const SEAT_LIFETIME = 24 * 3_600_000;

export interface Seat {
  /** JID */
  readonly room: string;
  /** '' for a guest */
  readonly holder: string;
  readonly token: string;
}

/** @param holders the preferred first @returns the token, or '' */
export function seatIn(room: string, holders: readonly string[], now = Date.now()): string {
  const here = seats(now).filter((seat) => seat.room === room);
  return holders.flatMap((holder) => here.filter((seat) => seat.holder === holder))[0]?.token ?? '';
}

/** @param replaced holders whose seats in the room are dropped */
export function keepSeat(seat: Seat, replaced: readonly string[], now = Date.now()): void {
  store([{ ...seat, at: now }, ...others(seat.room, [seat.holder, ...replaced], now)]);
}

export function forgetSeat(room: string, holders: readonly string[], now = Date.now()): void {
  store(others(room, holders, now));
}

/** Returns those that have not expired, the latest first. */
function seats(now: number): (Seat & { at: number })[] {
  return list(rememberedJson('seats'))
    .map(record)
    .map(({ room, holder, token, at }) => ({ room: string(room, 2_048), holder: string(holder), token: string(token), at: amount(at) }))
    .filter(({ at }) => Math.abs(now - at) < SEAT_LIFETIME);
}

function others(room: string, holders: readonly string[], now: number): Seat[] {
  return seats(now).filter((seat) => seat.room !== room || !holders.includes(seat.holder));
}

function store(all: readonly (Seat & { at?: number })[]): void {
  remember('seats', JSON.stringify(all.slice(0, MAX_SEATS)));
}
