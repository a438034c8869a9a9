/** Before a meeting: finds out whether this node is the one to meet at. */
import { destination, explain, settle, takeArrival } from './arrival';
import { explainBinding, readBinding } from './binding';
import { measure, report } from './measure';
import { choose, readNearest, describeRtts } from './nearest';
import { remember, remembered } from '../settings/storage';
import { base, pathAtOtherNode } from '../settings/basepath';
import { withToken } from '../settings/token';

export interface Home {
  /** what to tell the person, '' for nothing */
  readonly arrived: string;
  /** what was measured, in words */
  readonly measured: string;
  /** a name that came along */
  readonly name: string;
}

/**
 * @param config window.config
 * @param token of the link, which goes along
 * @returns where one is; a promise while that is measured, which may never come because the page goes to another node
 */
export function findHome(config: unknown, token: string): Home | Promise<Home> {
  const { hash, arrival } = takeArrival(location.hash);
  if (arrival !== null) history.replaceState(history.state, '', `${location.pathname}${location.search}${hash}`);
  if (arrival?.session) remember('session', arrival.session);
  const binding = readBinding(config);
  const bound = binding === null ? '' : explainBinding(binding);
  // A page that was just sent here stays in any case, so that nodes which disagree cause no loop: its socket is an allowed node's.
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
  // A page in somebody's frame would leave what the frame allows.
  if (nearest === null || window.top !== window) return { arrived: bound, measured: '', name: '' };
  const folder = base();
  const own = folder.href.replace(/\/$/, '');
  const tenant = Boolean((config as { tenant?: unknown }).tenant);
  return measure(nearest, own).then((trips) => {
    report(nearest, own, trips);
    const to = choose(nearest, trips);
    const there = { pathname: pathAtOtherNode(folder, location, tenant), search: location.search, hash: withToken(location.hash, token) };
    if (to === null) return { arrived: bound, measured: describeRtts(nearest, trips), name: '' };
    location.replace(destination(to, nearest, trips, there, { name: remembered('displayName'), session: remembered('session') }));
    return new Promise<Home>(() => undefined);
  });
}
