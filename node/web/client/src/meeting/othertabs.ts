/** Finds out whether another tab of this browser is in the same meeting. Each such tab holds a shared Web Lock. */

export async function joinedInOtherTab(room: string): Promise<boolean> {
  const locks = await navigator.locks?.query().catch(() => undefined);
  return locks?.held?.some(({ name }) => name === room) ?? false;
}

/** @returns a function that ends the mark */
export function markTabJoined(room: string): () => void {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  navigator.locks?.request(room, { mode: 'shared' }, () => released).catch(() => undefined);
  return release;
}
