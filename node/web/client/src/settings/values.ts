/** Reads settings as applications and people write them: PHP's 1 and "0", numbers in quotes, nested objects and dotted names. */
import { record } from '../xmpp/json';

/** Returns the value of a dotted name, undefined if it is not set. */
export type Lookup = (name: string) => unknown;

/** Looks names up in the values of a link. A dotted name takes precedence over a member of an object. */
export function inLink(hash: ReadonlyMap<string, unknown>): Lookup {
  const lookup: Lookup = (name) => {
    const dot = name.lastIndexOf('.');
    return hash.get(name) ?? (dot < 0 ? undefined : record(lookup(name.slice(0, dot)))[name.slice(dot + 1)]) ?? undefined;
  };
  return lookup;
}

/** Looks names up in config.js, as `config.<name>`. */
export function inConfig(config: unknown): Lookup {
  return inLink(new Map([['config', config]]));
}

/** Looks names up in the link, and then in config.js. */
export function overridden(config: unknown, hash: ReadonlyMap<string, unknown>): Lookup {
  return (name) => inLink(hash)(name) ?? inConfig(config)(name);
}

/** As in Jitsi, every truthy value counts, but "false" and "0" mean what they say. */
export function flag(value: unknown, fallback = false): boolean {
  if (value === undefined || value === null) return fallback;
  return typeof value === 'string' ? !/^(false|0|)$/i.test(value.trim()) : Boolean(value);
}

export function number(value: unknown, fallback: number, min: number, max: number): number {
  const parsed = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  return typeof parsed === 'number' && parsed >= min && parsed <= max ? parsed : fallback;
}

/** A title or a name can be a number, which a link does not put in quotes. @param max in characters */
export function text(value: unknown, max: number): string {
  return typeof value === 'string' || typeof value === 'number' ? [...String(value).trim()].slice(0, max).join('') : '';
}
