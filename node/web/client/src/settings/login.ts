/** The way to an OpenID Connect provider and back to the meeting. */
import { hashParameters, meetingLink, roomOfPath } from './address';
import { base } from './basepath';
import { readConfig, type Config } from './config';
import { keepSecret, REQUIRED, withSecret } from './secret';

/** Its value is the index of a provider. */
const PROVIDER = 'atoll.login';

/**
 * Returns the node's login URL for a provider, which leads back to the room with a token.
 * @param room URL-encoded
 * @param app whether the user returns to Jitsi's desktop app
 */
export function backTo(url: string, room: string, { app = false, encrypted = false } = {}): string {
  const way = new URL(url);
  way.search += `${way.search === '' ? '' : '&'}room=${room}`;
  if (app || encrypted) way.search += `&state=${encodeURIComponent(JSON.stringify({ electron: app || undefined, [REQUIRED]: encrypted || undefined }))}`;
  return way.href;
}

/**
 * Returns a link to a meeting that goes on to a provider at once. A login ends at the cluster's domain and, from a
 * frame, in another tab. Only a page that is loaded there can keep the secret and the host key for the way back.
 */
export function loginLink(page: Location | URL, folder: URL, config: Config, secret: string | null, provider: number, hostKey = ''): string {
  const link = `${meetingLink(page, folder, config)}#${PROVIDER}=${provider}${hostKey === '' ? '' : `&host=${hostKey}`}`;
  return secret === null ? link : withSecret(link, secret);
}

/**
 * Goes on to the provider if the page's address is a loginLink.
 * @param config window.config
 * @param hostKey of the link, which the caller has kept
 * @returns whether it does
 */
export function followLoginLink(config: unknown, secret: string | null, hostKey = ''): boolean {
  const index = hashParameters(location.hash).get(PROVIDER);
  const provider = typeof index === 'number' ? readConfig(config, new Map(), location, base()).login.openid[index] : undefined;
  if (!provider || (secret === null && hostKey === '')) return false;
  if (secret !== null) keepSecret(secret);
  // The secret is then not even in the referrer before the browser strips it.
  history.replaceState(history.state, '', location.pathname);
  location.replace(backTo(provider.url, roomOfPath(location.pathname), { encrypted: secret !== null }));
  return true;
}
