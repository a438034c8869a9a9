/** The names of spoken languages, in the language of the page. */
import { currentLanguage } from './language';

const LETTERS = 'abcdefghijklmnopqrstuvwxyz'.split('');
/** Widely interpreted languages without a code of two letters. */
const LONGER_TAGS = ['ckb', 'fa-AF', 'fil', 'pt-BR', 'yue'];

function displayNames(): Intl.DisplayNames {
  return new Intl.DisplayNames([currentLanguage().language, 'en'], {
    type: 'language',
    languageDisplay: 'standard',
    fallback: 'none',
  });
}

/** Returns the tag itself if the browser has no name for it. */
export function languageName(tag: string, names = displayNames()): string {
  try {
    return names.of(tag) ?? tag;
  } catch {
    return tag;
  }
}

/** Returns the languages that the browser has names for, sorted by name. */
export function namedLanguages(): { tag: string; name: string }[] {
  const names = displayNames();
  const tags = [...LETTERS.flatMap((first) => LETTERS.map((second) => first + second)), ...LONGER_TAGS];
  return tags
    .filter((tag) => Intl.getCanonicalLocales(tag)[0] === tag)
    .map((tag) => ({ tag, name: languageName(tag, names) }))
    .filter(({ tag, name }, at, all) => name !== tag && all.findIndex((other) => other.name === name) === at)
    .sort((a, b) => a.name.localeCompare(b.name, currentLanguage().language));
}
