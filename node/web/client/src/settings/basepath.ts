/**
 * The page's base path: the root of a site, a path prefix, or a tenant's path. The node's routes are next to the page,
 * and the node sets the page's reference to config.js. That script's URL therefore shows which part of the path is not
 * the room.
 */

/** Returns the folder of the node's routes, with a trailing slash. */
export function baseOf(page: Location | URL, script: string): URL {
  const root = new URL('/', page.href);
  try {
    const folder = new URL('.', script);
    return folder.origin === root.origin && page.pathname.startsWith(folder.pathname) ? folder : root;
  } catch {
    return root; // there is no such script
  }
}

/** Returns baseOf for this page. */
export function base(): URL {
  const script = document.querySelector<HTMLScriptElement>('script[src*="config.js"]');
  return baseOf(location, script?.src ?? '');
}

/**
 * Resolves a URL from the node. A proxy may strip a path prefix without telling the node, which then omits it. On the
 * page's own host every URL is therefore put below the page's folder.
 */
export function underBase(folder: URL, given: string): string {
  const url = new URL(given, folder);
  if (url.host === folder.host && !url.pathname.startsWith(folder.pathname)) url.pathname = folder.pathname + url.pathname.slice(1);
  return url.href;
}

/** Returns the room's path at a node that is reached by its own name, where only a tenant can precede the room. */
export function pathAtOtherNode(folder: URL, page: Location | URL, tenant: boolean): string {
  const room = page.pathname.slice(folder.pathname.length);
  const last = folder.pathname.split('/').at(-2) ?? '';
  return tenant && last !== '' ? `/${last}/${room}` : `/${room}`;
}
