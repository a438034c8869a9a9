/** Reads JSON from the network. A value of the wrong type reads as empty. */
import { NS } from './names';
import { child, text, x } from './xml';

export type Json = Readonly<Record<string, unknown>>;

export function record(value: unknown): Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Json) : {};
}

export function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/** @param max in characters */
export function string(value: unknown, max = 1_024): string {
  if (typeof value !== 'string') return '';
  return value.length <= max ? value : [...value].slice(0, max).join('');
}

/** Returns 0 for anything but a positive number. */
export function amount(value: unknown): number {
  return typeof value === 'number' && Number.isFinite(value) && value > 0 ? value : 0;
}

/** Strips bidirectional control characters from a name. */
export function label(value: unknown, max = 80): string {
  return string(string(value).replace(/[\u202A-\u202E\u2066-\u2069]/g, '').trim(), max);
}

export function jsonMessage(content: Json): Element {
  return x('json-message', { xmlns: NS.jitmeet }, JSON.stringify(content));
}

export function readJsonMessage(stanza: Element): Json {
  const element = child(stanza, 'json-message', NS.jitmeet);
  try {
    return element ? record(JSON.parse(text(element))) : {};
  } catch {
    return {};
  }
}
