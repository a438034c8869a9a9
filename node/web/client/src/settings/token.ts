/**
 * The token in a link, which identifies the user: Jitsi's `?jwt=`, `?token=` and `#jwt="..."`. It is removed from the
 * address bar immediately, so that nobody shares it with the link, and is stored per tab to survive a reload.
 */
import { record, string, type Json } from '../xmpp/json';
import { sha1 } from '../xmpp/sha1';
import { hashParameters } from './address';
import { remember } from './storage';

const KEY = 'atoll.token';
const NAMES = ['jwt', 'token'];
/** The page of an older node adds this when it redirects. It can hold a session token, which no link may set. */
const ARRIVAL = 'atoll.arrival';

/** @returns the token, '' for none, and the address without it */
export function split(address: Pick<URL, 'pathname' | 'search' | 'hash'>): { token: string; rest: string } {
  const query = new URLSearchParams(address.search);
  const inHash = hashParameters(address.hash).get('jwt');
  const token = query.get('jwt') || query.get('token') || (typeof inHash === 'string' ? inHash : '');
  return { token: token.trim(), rest: address.pathname + without(address.search, NAMES) + without(address.hash, ['jwt', ARRIVAL]) };
}

/** Takes the token out of the address bar. */
export function takeToken(): string {
  const { pathname, search, hash } = location;
  const { token, rest } = split(location);
  if (rest !== pathname + search + hash) history.replaceState(history.state, '', rest);
  if (token === '') return kept();
  keepToken(token);
  return token;
}

/** @param token '' to forget it */
export function keepToken(token: string): void {
  try {
    if (token === '') sessionStorage.removeItem(KEY);
    else sessionStorage.setItem(KEY, JSON.stringify([location.pathname, token]));
  } catch {
    // Storage is blocked, so a reload loses the token.
  }
}

/** Returns the display name in a token, or ''. Only the node can verify the token. */
export function nameIn(token: string): string {
  return string(userIn(claimsIn(token))['name']).trim().slice(0, 80);
}

/** Whether a token has expired by this device's clock. Only the node may refuse it for that. */
export function seemsExpired(token: string): boolean {
  const { exp } = claimsIn(token);
  return typeof exp === 'number' && exp * 1000 < Date.now();
}

/** Whether a token claims to be a node's own, as after an OpenID login, and not one that a site has put in a link. */
export function isSessionToken(token: string): boolean {
  const { iss, person } = claimsIn(token);
  return iss === 'atoll' && person !== undefined;
}

/** Whether a token claims to be the session of an account, whose password the node keeps. */
export function isAccountToken(token: string): boolean {
  return isSessionToken(token) && record(claimsIn(token)['person'])['method'] === 'account';
}

/** Whether a token ends an OpenID login of this browser. The node says so in a cookie, which no link can set. */
export function isOwnLogin(token: string): boolean {
  try {
    return isSessionToken(token) && document.cookie.split('; ').includes(`atoll-own-login=${token.slice(-12)}`);
  } catch {
    return false; // cookies are blocked
  }
}

/** Lets the login outlast the tab if it is this browser's own. It does so once, because another may follow. */
export function keepOwnLogin(token: string): void {
  if (!isOwnLogin(token)) return;
  remember('session', token);
  document.cookie = 'atoll-own-login=; path=/; max-age=0';
}

/** Returns a digest that is the same for all tokens of one user, and '' for no token. A token without an ID or an address is a user of its own. */
export function identityIn(token: string): string {
  if (token === '') return '';
  const claims = claimsIn(token);
  const { id, email, name } = userIn(claims);
  const userId = id || claims['user_id'];
  const user = userId ? [userId] : email ? [email, name] : [token];
  return btoa(String.fromCharCode(...sha1(JSON.stringify([claims['iss'], ...user]))));
}

function userIn(claims: Json): Json {
  return record(record(claims['context'])['user']);
}

function claimsIn(token: string): Json {
  try {
    const bytes = Uint8Array.from(atob(token.split('.')[1]!.replace(/-/g, '+').replace(/_/g, '/')), (letter) => letter.charCodeAt(0));
    return record(JSON.parse(new TextDecoder().decode(bytes)));
  } catch {
    return {};
  }
}

function kept(): string {
  try {
    const [path, token] = JSON.parse(sessionStorage.getItem(KEY) ?? '[]') as unknown[];
    if (typeof path !== 'string' || typeof token !== 'string') return '';
    // A token in a link to the start page applies to the rooms that are opened from there.
    return path === location.pathname || (path.endsWith('/') && location.pathname.startsWith(path)) ? token : '';
  } catch {
    return '';
  }
}

/** Removes parameters from a query or hash and leaves the others unchanged. */
export function without(part: string, names: readonly string[]): string {
  const all = part.slice(1).split('&');
  const rest = all.filter((one) => !names.includes(one.split('=')[0]!));
  if (rest.length === all.length) return part;
  return rest.length === 0 ? '' : part.slice(0, 1) + rest.join('&');
}
