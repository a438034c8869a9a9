/**
 * Translation. A catalogue is a flat JSON object of ICU messages, and its keys are the English texts in the sources.
 * A text comes from the operator's catalogue, else from the shipped one, else it is English.
 */
import { signal } from '@preact/signals';
import reworded from '../languages/en.json?reworded';
import { fetchAsset } from './assets';
import { record } from '../xmpp/json';
import { isRightToLeft, matchLanguage } from './locale';
import { formatMessage, type Values } from './messageformat';
import { textId } from './textid';

/** URLs of catalogues by language tag. */
export type Catalogues = ReadonlyMap<string, string>;

const ENGLISH = 'en';

const files = import.meta.glob<string>(['../languages/*.json', '!**/en.json'], {
  query: '?url',
  import: 'default',
  eager: true,
});
const SHIPPED: Catalogues = new Map(
  Object.entries(files).map(([path, url]) => [path.replace(/.*\/|\.json$/g, ''), url]),
);

interface Loaded {
  readonly language: string;
  readonly rightToLeft: boolean;
  /** most specific first */
  readonly tables: readonly Readonly<Record<string, unknown>>[];
}

const loaded = signal<Loaded>({ language: ENGLISH, rightToLeft: false, tables: [] });
let latestLoad = 0;

export function currentLanguage(): Pick<Loaded, 'language' | 'rightToLeft'> {
  return loaded.value;
}

export function availableLanguages(added: Catalogues): string[] {
  return [...new Set([ENGLISH, ...SHIPPED.keys(), ...added.keys()])];
}

/**
 * Changes the language of all texts. Rejects, and changes nothing, if a catalogue cannot be loaded.
 * @param wanted preferred first @param added the operator's catalogues @returns the language that suits best
 */
export async function loadLanguage(wanted: readonly string[], added: Catalogues = new Map()): Promise<string> {
  const mine = ++latestLoad;
  const language = matchLanguage(wanted, availableLanguages(added)) ?? ENGLISH;
  const urls = [added.get(language), SHIPPED.get(matchLanguage([language], [...SHIPPED.keys()]) ?? '')];
  const tables = await Promise.all(
    urls.flatMap((url) => (url ? [fetchAsset(url).then(async (file) => record(await file.json()))] : [])),
  );
  if (mine === latestLoad) loaded.value = { language, rightToLeft: isRightToLeft(language), tables };
  return language;
}

/** @param values of the placeholders in the text, e.g. {name} */
export function t(english: string, values: Values = {}): string {
  const { language, rightToLeft, tables } = loaded.value;
  for (const table of tables) {
    const message = table[english] ?? table[textId(english)];
    try {
      if (typeof message === 'string') return formatMessage(message, values, language, rightToLeft);
    } catch (error) {
      console.warn('translation ignored', error);
    }
  }
  return formatMessage(Object.hasOwn(reworded, english) ? reworded[english]! : english, values, ENGLISH);
}
