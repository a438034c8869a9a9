/** Asks who is in a meeting before joining it (node/conference/preview). */
import { amount, label } from './json';
import { NS } from './names';
import { attribute, child, children, text, x } from './xml';

export interface Glance {
  /** 0 if there is no meeting, or we may not know of it */
  readonly count: number;
  readonly names: readonly string[];
}

export const NOBODY: Glance = { count: 0, names: [] };

/** @param credentials what the join would show, '' for none */
export function glanceIq(
  focus: string,
  room: string,
  credentials: Record<'session-id' | 'host-key' | 'seat' | 'check', string>,
): Element {
  return x(
    'iq',
    { xmlns: 'jabber:client', to: focus, type: 'get' },
    x('glance', { xmlns: NS.glance, room, ...credentials }),
  );
}

export function readGlance(iq: Element): Glance {
  const glance = child(iq, 'glance', NS.glance);
  if (!glance) return NOBODY;
  const count = amount(Number(attribute(glance, 'count')));
  const names = children(glance, 'name').map((name) => label(text(name), 40));
  return { count, names: names.filter((name) => name !== '').slice(0, count) };
}
