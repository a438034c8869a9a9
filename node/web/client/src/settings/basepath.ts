/**
 * Where the page stands: at the root of a site, below one of its paths, or below a tenant's. What the node serves is beside the page, and the
 * page refers to config.js as the node tells it to, so the address of that script says which part of the path is not the room's.
 */

/** The folder that the node is found in, with a slash at its end. */
export function baseOf(page: Location | URL, script: string): URL {
  const root = new URL('/', page.href);
  try {
    const folder = new URL('.', script);
    return folder.origin === root.origin && page.pathname.startsWith(folder.pathname) ? folder : root;
  } catch {
    return root; // there is no such script
  }
}

/** The same for this page. */
export function base(): URL {
  const script = document.querySelector<HTMLScriptElement>('script[src*="config.js"]');
  return baseOf(location, script?.src ?? '');
}

/**
 * A URL that the node gave. A proxy may take a path off without a word to the node, which then leaves it out: at the page's own host
 * everything is below the page's folder.
 */
export function underBase(folder: URL, given: string): string {
  const url = new URL(given, folder);
  if (url.host === folder.host && !url.pathname.startsWith(folder.pathname)) url.pathname = folder.pathname + url.pathname.slice(1);
  return url.href;
}

/** The path of a room at nodes that are reached by names of their own, where nothing but a tenant stands before it. */
export function pathAtOtherNode(folder: URL, page: Location | URL, tenant: boolean): string {
  const room = page.pathname.slice(folder.pathname.length);
  const last = folder.pathname.split('/').at(-2) ?? '';
  return tenant && last !== '' ? `/${last}/${room}` : `/${room}`;
}
