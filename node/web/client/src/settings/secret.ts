/**
 * The secret of an encrypted meeting in the link's fragment: `#key=…`, or `config.e2ee.key` for sites that can only pass
 * settings. It stays in the address bar, where a reload finds it. No node may ever see it.
 */
import { hashParameters, roomOfPath } from './address';
import { remember, remembered } from './storage';
import { flag, inLink } from './values';

/** Marks the way back from a login, so that a page that has lost the secret on the way does not join in clear. */
export const REQUIRED = 'config.e2ee.required';

/** Returns the secret's text, which may be damaged, or null if the link is to a meeting in clear. */
export function secretIn(hash: string): string | null {
  // Not through hashParameters, which reads JSON and skips a name without a value.
  const own = /(?:^#|[&#])key(?:(?:=|%3D)([^&]*))?(?:&|$)/i.exec(hash);
  if (own) return own[1] ?? '';
  const lookup = inLink(hashParameters(hash));
  const given = lookup('config.e2ee.key');
  if (given !== undefined) return typeof given === 'string' ? given : '';
  return flag(lookup(REQUIRED)) ? '' : null;
}

/** Returns a link with this secret in place of any other. */
export function withSecret(link: string, secret: string): string {
  const url = new URL(link);
  const others = url.hash.slice(1).split('&').filter((part) => part !== '' && secretIn(`#${part}`) === null);
  url.hash = [`key=${secret}`, ...others].join('&');
  return url.href;
}

/** Keeps the secret in this tab while the user is away at a login provider. */
export function keepSecret(secret: string): void {
  remember('secret', `${secret}/${roomOfPath(location.pathname)}`);
}

/** Returns secretIn for this page. A kept secret goes before the link's, because a node writes the way back from a login. */
export function takeSecret(): string | null {
  // A mail program has encoded the hash sign. The node has seen this secret, and the room's name is wrong.
  if (/%23key(=|%3D)/i.test(location.pathname)) return '';
  const [kept = '', room] = remembered('secret').split('/');
  if (room !== undefined) {
    remember('secret', '');
    if (room !== roomOfPath(location.pathname)) return ''; // the way back leads to another meeting
    history.replaceState(history.state, '', withSecret(location.href, kept));
  }
  return secretIn(location.hash);
}
