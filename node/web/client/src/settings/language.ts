/** Translation. The English text in the sources is the key, and the tables of other languages are loaded on demand. */

export type Table = Readonly<Record<string, string>>;

export const LANGUAGES: Readonly<Record<string, () => Promise<{ default: Table }>>> = {
  de: () => import('../languages/de'),
  es: () => import('../languages/es'),
  fr: () => import('../languages/fr'),
};

let table: Table = {};

/** @param wanted the browser's languages, preferred first, e.g. "de-AT" @returns the language in use */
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

/** @param values replace the placeholders in the text, e.g. {name} */
export function t(english: string, values: Readonly<Record<string, string | number>> = {}): string {
  return (table[english] ?? english).replace(/\{(\w+)\}/g, (whole, name: string) => String(values[name] ?? whole));
}
