import { defineConfig } from 'vitest/config';

/** `--mode long` runs the tests that are slow or judge speed. */
export default defineConfig(({ mode }) => ({
  test: {
    include: [mode === 'long' ? 'e2e/long/*.test.ts' : 'e2e/*.test.ts'],
    globalSetup: ['e2e/setup.ts'],
    // One meeting at a time: they share a machine.
    fileParallelism: false,
    testTimeout: 120_000,
    hookTimeout: 20_000,
  },
}));
