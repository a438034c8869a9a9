import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { resolveInput, roomInUrl, roomNode, roomOfPath } from '../src/settings/address';

// The node's tests read the same table.
const table = readFileSync(new URL('../../../../signaling/mapper/testdata/names.json', import.meta.url), 'utf8');
const names = JSON.parse(table) as Record<'text' | 'encoded' | 'typed' | 'link' | 'browser', string>[];
const folder = new URL('https://meet.example/');

test.each(names)('$text opens the rooms that the node expects', ({ text, ...rooms }) => {
  expect({
    encoded: roomOfPath(roomInUrl(roomNode(text))),
    typed: roomOfPath(new URL(resolveInput(text, folder)!).pathname),
    link: roomOfPath(text),
    browser: roomOfPath(new URL(folder.href + text).pathname),
  }).toEqual(rooms);
});
