/** The page in the reader's language. English stands in the sources and is the key; tables of the others are loaded when they are needed. */

export type Table = Readonly<Record<string, string>>;

export const LANGUAGES: Readonly<Record<string, () => Promise<{ default: Table }>>> = {
  de: () => import('../languages/de'),
  es: () => import('../languages/es'),
  fr: () => import('../languages/fr'),
};

let table: Table = {};

/** @param wanted of the browser, the preferred one first: "de-AT" @returns what the page speaks */
export async function loadLanguage(wanted: readonly string[]): Promise<string> {
  table = {};
  const language = wanted.map((tag) => tag.toLowerCase().split('-')[0]!).find((code) => code === 'en' || Object.hasOwn(LANGUAGES, code)) ?? 'en';
  const load = LANGUAGES[language];
  if (!load) return 'en';
  try {
    table = (await load()).default;
    return language;
  } catch (error) {
    console.warn('language not loaded', error);
    return 'en';
  }
}

/** @param values stand where the text has their names: {name} */
export function t(english: string, values: Readonly<Record<string, string | number>> = {}): string {
  return (table[english] ?? english).replace(/\{(\w+)\}/g, (whole, name: string) => String(values[name] ?? whole));
}
