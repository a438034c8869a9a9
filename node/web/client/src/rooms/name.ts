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

const NODE_NAME = '(([bdfghklmnprstvz][aeiou]){2}-){4}([bdfghklmnprstvz][aeiou]){2}';
const MEETING_CODE = `([${LETTERS}]{4}-){2}[${LETTERS}]{4}`;
const VIEWERS_ALIAS = '[0-9a-f]{24}-[0-9a-f]{16}';
const GENERATED = new RegExp(`\\b(${NODE_NAME}|${MEETING_CODE}|${VIEWERS_ALIAS})\\b`, 'g');

/** Returns a title or name for files and viewers: without generated names, and without what reorders text. */
export function publicTitle(title: string): string {
  return title
    .replace(/\p{Bidi_Control}/gu, '')
    .replace(GENERATED, '')
    .trim();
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
