import { base } from '../settings/basepath';
import { Api, type LinkTarget } from './api';

/**
 * Asks what a link leads to: as a guest, which an expired login cannot spoil, and then with each credential until the
 * node tells all. @param name see storedName @returns null if the node does not answer
 */
export async function readTarget(name: string, credentials: readonly string[]): Promise<LinkTarget | null> {
  let best: LinkTarget | null = null;
  for (const bearer of new Set(['', ...credentials])) {
    const target = await new Api(base(), bearer).invitation(name).catch(() => null);
    if (target && (target.retired || target.alias !== '' || target.title !== '')) return target;
    if (best === null || target?.stored) best = target;
  }
  return best;
}
