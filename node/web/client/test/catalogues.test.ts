import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { IntlMessageFormat } from 'intl-messageformat';
import { expect, test } from 'vitest';
import { MESSAGES as problems } from '../src/media/problems';
import { REASONS } from '../src/modules/omissions';
import { MESSAGES as recording } from '../src/modules/recording';
import { OBSTACLES } from '../src/playback/page';
import { formatMessage } from '../src/settings/messageformat';
import { textId } from '../src/settings/textid';
import { LABELS } from '../src/ui/pickers';
import { REACTION_LABELS } from '../src/ui/reactions';
import { PHASES } from '../src/watch/page';

type Catalogue = Readonly<Record<string, string>>;
type Elements = ReturnType<IntlMessageFormat['getAst']>;

const read = (language: string): Catalogue => JSON.parse(readFileSync(`src/languages/${language}.json`, 'utf8'));
const LANGUAGES = readdirSync('src/languages').flatMap((file) => /(.*)\.json$/.exec(file)?.[1] ?? []);
const CALL = /\bt\(\s*(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)")/g;

/** Every text that the page shows, as it stands in the sources. */
function keys(): string[] {
  const tables = [problems, REASONS, ...Object.values(recording), OBSTACLES, PHASES, LABELS, REACTION_LABELS];
  const found = new Set(tables.flatMap((table) => Object.values<string>(table)));
  for (const file of readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((name) => /\.tsx?$/.test(name))) {
    for (const [, single, double] of readFileSync(join('src', file), 'utf8').matchAll(CALL)) {
      found.add((single ?? double!).replace(/\\(.)/g, '$1'));
    }
  }
  return [...found].sort();
}

/** Returns the elements of a message, and those inside its plurals. */
function flatten(elements: Elements): Elements {
  return elements.flatMap((one) => [
    one,
    ...('options' in one ? Object.values(one.options).flatMap(({ value }) => flatten(value)) : []),
  ]);
}

function argumentsOf(elements: Elements): string[] {
  const LITERAL = 0;
  return [
    ...new Set(flatten(elements).flatMap((one) => ('value' in one && Number(one.type) !== LITERAL ? [one.value] : []))),
  ].sort();
}

// `npm run texts` rewrites the file.
test('the English catalogue lists the texts of the sources', async () => {
  const english = read('en');
  const listed = Object.fromEntries(keys().map((key) => [key, english[key] ?? key]));
  await expect(`${JSON.stringify(listed, null, 2)}\n`).toMatchFileSnapshot('../src/languages/en.json');
});

test('a built catalogue has every text under its ID', () => {
  const file = readdirSync('dist/assets').find((name) => name.startsWith('fr-'))!;
  const built: Catalogue = JSON.parse(readFileSync(join('dist/assets', file), 'utf8'));
  const source = read('fr');
  expect(Object.keys(source).map((english) => built[textId(english)])).toEqual(Object.values(source));
});

test('at least twelve translations are shipped', () => {
  expect(LANGUAGES.length).toBeGreaterThan(12);
});

test.each(LANGUAGES)(
  '%s has every text, with its placeholders and plural forms, and reads as in FormatJS',
  (language) => {
    const catalogue = read(language);
    expect(Object.keys(catalogue)).toEqual(Object.keys(read('en')));
    const rules = new Intl.PluralRules(language);
    const forms = new Set(Array.from({ length: 200 }, (_, count) => rules.select(count)));
    const wrong: string[] = [];
    for (const [key, message] of Object.entries(catalogue)) {
      const reference = new IntlMessageFormat(message, language, undefined, { ignoreTag: true });
      const names = argumentsOf(reference.getAst());
      if (
        names.join() !== argumentsOf(new IntlMessageFormat(key, 'en', undefined, { ignoreTag: true }).getAst()).join()
      )
        wrong.push(`placeholders: ${message}`);
      const plurals = flatten(reference.getAst()).filter((one) => 'pluralType' in one);
      if (plurals.some(({ options }) => [...forms].some((form) => !(form in options))))
        wrong.push(`plural forms: ${message}`);
      for (const count of plurals.length > 0 ? [0, 1, 2, 5, 11, 21, 100] : [1]) {
        const values = Object.fromEntries(names.map((name) => [name, count]));
        if (formatMessage(message, values, language) !== [reference.format(values)].flat().join(''))
          wrong.push(`format: ${message}`);
      }
    }
    expect(wrong).toEqual([]);
  },
);
