/** Names of rooms. */
import { roomTitle } from '../settings/address';
import { record, string } from '../xmpp/json';

/** Without vowels, which would form words, and without l, which looks like 1. */
const LETTERS = 'bcdfghjkmnpqrstvwxyz';
const GROUPS = 3;
const GROUP_LENGTH = 4;

/** Returns a name that cannot be guessed (52 bits), such as kdtx-mbqr-wzhn. */
export function generateName(): string {
  const group = (): string => [...crypto.getRandomValues(new Uint32Array(GROUP_LENGTH))].map((value) => LETTERS[value % LETTERS.length]).join('');
  return Array.from({ length: GROUPS }, group).join('-');
}

/**
 * Returns a room's name as the API and the browser's lists have it: decoded, after the tenant if there is one.
 * @param node see roomOfPath
 * @param config window.config
 */
export function storedName(node: string, config: unknown): string {
  const tenant = string(record(config)['tenant']);
  return tenant === '' ? roomTitle(node) : `${roomTitle(tenant)}/${roomTitle(node)}`;
}
