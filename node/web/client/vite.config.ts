import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { build, type Plugin } from 'vite';
import { defineConfig } from 'vitest/config';
import { textId } from './src/settings/textid.ts';

/** The node behind `npm run dev`. */
const NODE = 'http://localhost:8080';
const ENGLISH = 'src/languages/en.json';
const LICENCES = 'licences.txt';

/** Vite lists the licences of the bundled packages. NOTICES.txt adds those of the binaries inside them. */
const notices: Plugin = {
  name: 'notices',
  generateBundle: {
    order: 'post',
    handler(_, bundle) {
      const licences = bundle[LICENCES];
      if (licences?.type !== 'asset') throw new Error(`${LICENCES} is not in the bundle`);
      licences.source = `${String(licences.source)}\n${readFileSync('NOTICES.txt', 'utf8')}\n## The Apache License 2.0\n\n${readFileSync('../../../LICENSE', 'utf8')}`;
    },
  },
};

/** Other sites load the iframe API as a classic script with a fixed name, so it is a bundle of its own. */
const externalApi: Plugin = {
  name: 'external-api',
  async generateBundle() {
    const lib = { entry: 'src/embed/script/api.ts', formats: ['iife' as const], name: 'externalApi' };
    const [bundle] = [await build({ configFile: false, logLevel: 'error', build: { write: false, target: 'es2020', lib } })].flat();
    if (!bundle || !('output' in bundle)) throw new Error('external_api.js was not built');
    this.emitFile({ type: 'asset', fileName: 'external_api.js', source: bundle.output[0].code });
  },
};

/** The sources have the English texts, so a page needs only what has been reworded since. Translators get the whole file. */
const english: Plugin = {
  name: 'english',
  enforce: 'pre',
  resolveId: (source) => (source.endsWith('en.json?reworded') ? '\0reworded' : null),
  load(id) {
    if (id !== '\0reworded') return null;
    const entries = Object.entries(JSON.parse(readFileSync(ENGLISH, 'utf8')) as Record<string, string>);
    return `export default ${JSON.stringify(Object.fromEntries(entries.filter(([key, text]) => key !== text)))}`;
  },
  generateBundle() {
    this.emitFile({ type: 'asset', fileName: 'lang/en.json', source: readFileSync(ENGLISH) });
  },
};

/** The English keys are half of a catalogue, and the scripts have them already. */
const shortKeys: Plugin = {
  name: 'short-keys',
  generateBundle(_, bundle) {
    for (const file of Object.values(bundle)) {
      if (file.type !== 'asset' || !file.originalFileNames.some((name) => name.startsWith('src/languages/'))) continue;
      const entries = Object.entries(JSON.parse(Buffer.from(file.source).toString()) as Record<string, string>);
      const catalogue = Object.fromEntries(entries.map(([english, text]) => [textId(english), text]));
      if (Object.keys(catalogue).length < entries.length) throw new Error('two texts have one ID: reword the newer one');
      file.source = JSON.stringify(catalogue);
    }
  },
};

/** Vite's helper preloads a chunk's imports and styles. Our chunks list no imports, and there is one style sheet. */
const plainImports: Plugin = {
  name: 'plain-imports',
  transform: (_, id) => (id === '\0vite/preload-helper.js' ? 'export const __vitePreload = (load) => load();' : null),
};

const PAGES = ['index', 'recording', 'watch'];

/**
 * Names the chunk of a module that a page needs at its start, after that page. Left alone, the bundler makes
 * a file for each combination of lazy chunks that share code, and a join would need dozens of requests.
 */
function initialChunk(id: string, graph: { getModuleInfo(id: string): { importers: readonly string[] } | null }): string | null {
  const importers = new Set([id]);
  for (const module of importers) for (const importer of graph.getModuleInfo(module)?.importers ?? []) importers.add(importer);
  const pages = PAGES.filter((page) => importers.has(resolve(`${page}.html`)));
  // An entry awaits lazy chunks, which would wait for it in turn if they shared a file with it.
  if (/(\.html|\/main\.tsx)$/.test(id)) return null;
  return pages.length > 1 ? 'common' : (pages[0] ?? null);
}

export default defineConfig({
  base: './',
  plugins: [english, shortKeys, plainImports, externalApi, notices],
  build: {
    target: 'es2022',
    assetsInlineLimit: 0,
    cssCodeSplit: false,
    // Lazy chunks are fetched ahead anyway, so the scripts need no list of each chunk's imports.
    modulePreload: { polyfill: false, resolveDependencies: (_, imports, { hostType }) => (hostType === 'html' ? imports : []) },
    license: { fileName: LICENCES },
    rolldownOptions: {
      input: PAGES.map((page) => `${page}.html`),
      output: { codeSplitting: { groups: [{ name: initialChunk, debugName: 'initial', includeDependenciesRecursively: false }] } },
    },
  },
  server: {
    proxy: {
      '/config.js': NODE,
      '/api/v1': NODE,
      '/xmpp-websocket': { target: NODE, ws: true },
      '/colibri-ws': { target: NODE, ws: true },
    },
  },
  test: {
    include: ['test/**/*.test.{ts,tsx}'],
    setupFiles: ['test/setup.ts'],
  },
});
