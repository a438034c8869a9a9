/** Decides before a meeting whether to stay at this node or go to a closer one. */
import { destination, explain, settle, takeArrival } from './arrival';
import { explainBinding, readBinding } from './binding';
import { measure, report } from './measure';
import { choose, readNearest, describeRtts } from './nearest';
import { remember, remembered } from '../settings/storage';
import { base, pathAtOtherNode } from '../settings/basepath';
import { withToken } from '../settings/token';

export interface Home {
  /** notice for the user, '' for none */
  readonly arrived: string;
  /** the measured RTTs as text */
  readonly measured: string;
  /** a display name that came with the redirect */
  readonly name: string;
  /** origin of a nearer node for the sockets of a page that stays */
  readonly node?: string;
}

/**
 * @param config window.config
 * @param token the link's token, which a redirect keeps
 * @param stay keeps this page, because a redirect would hand an encrypted meeting's secret to another node's page
 * @returns the result, or a promise while measuring; the promise never settles if the page redirects
 */
export function findHome(config: unknown, token: string, stay = false): Home | Promise<Home> {
  const { hash, arrival } = takeArrival(location.hash);
  if (arrival !== null) history.replaceState(history.state, '', `${location.pathname}${location.search}${hash}`);
  if (arrival?.session) remember('session', arrival.session);
  const binding = readBinding(config);
  const bound = binding === null ? '' : explainBinding(binding);
  // A page that was just redirected always stays, so that nodes which disagree cause no loop. Its WebSocket goes to an allowed node.
  const mustLeave = binding?.here === false && arrival === null;
  const offered = readNearest((config as { nearest?: unknown } | undefined)?.nearest);
  const nearest = offered !== null && mustLeave ? { ...offered, draining: true } : offered;
  const before = settle(arrival);
  if (before !== null && !mustLeave) {
    const region = (config as { deploymentInfo?: { region?: unknown } } | undefined)?.deploymentInfo?.region;
    const here = nearest?.label ?? (typeof region === 'string' && region !== '' ? region : 'this node');
    const text = bound || explain(before, here);
    return { arrived: text, measured: text, name: arrival?.name ?? '' };
  }
  // A framed page must not redirect: it would leave the origin that the frame allows.
  if (nearest === null || window.top !== window) return { arrived: bound, measured: '', name: '' };
  const folder = base();
  const own = folder.href.replace(/\/$/, '');
  const tenant = Boolean((config as { tenant?: unknown }).tenant);
  return measure(nearest, own).then((trips) => {
    report(nearest, own, trips);
    const to = choose(nearest, trips);
    const there = { pathname: pathAtOtherNode(folder, location, tenant), search: location.search, hash: withToken(location.hash, token) };
    if (to === null) return { arrived: bound, measured: describeRtts(nearest, trips), name: '' };
    if (stay) {
      const others = [{ node: nearest.node, label: nearest.label, url: own }, ...nearest.candidates.filter((other) => other !== to)];
      return { arrived: bound, measured: describeRtts({ ...nearest, ...to, candidates: others }, trips), name: '', node: to.url };
    }
    location.replace(destination(to, nearest, trips, there, { name: remembered('displayName'), session: remembered('session') }));
    return new Promise<Home>(() => undefined);
  });
}
