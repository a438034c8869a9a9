/** Returns a repeatable source of numbers in [0, 1): the minimal standard generator of Park and Miller. */
export function seeded(seed: number): () => number {
  let state = 1 + seed * 7919;
  return () => (state = (state * 48271) % 0x7fffffff) / 0x7fffffff;
}
