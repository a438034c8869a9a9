import { expect, test } from 'vitest';
import { Search } from '../src/playback/search';

const TEXTS = ['Die Straße zum CAFÉ, 😀 oder', 'zum Cafe\u0301 (a+b)*', '会議を始めます', 'İstanbul’da'];
const search = new Search(TEXTS.map((text, index) => ({ start: 10 * index, end: 10 * index + 6, name: '', text })));

test.each([
  ['cafe', ['CAFÉ', 'Cafe\u0301']],
  [' STRASSE  zum ', ['Straße zum']],
  ['oder zum', ['oder']],
  ['(a+b)*', ['(a+b)*']],
  ['始め', ['始め']],
  ["istanbul'da", ['İstanbul’da']],
  ['.', []],
  [' ', []],
  ['\u0301', []],
])('%j finds %j', (query, want) => {
  expect(search.find(query).map(({ line, from, to }) => TEXTS[line]!.slice(from, to))).toEqual(want);
});

test('playback begins just before the word, and not before its caption', () => {
  const words = new Search([{ start: 20, end: 26, name: 'Ada', text: 'first second' }]);
  expect(['first', 'second'].map((word) => words.find(word)[0]!.time)).toEqual([20, 22.5]);
});
