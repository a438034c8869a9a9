/** A browser's storage and address bar, and a node's HTTP API, for the tests of stored rooms. */
import { vi } from 'vitest';

export const FOLDER = new URL('https://meet.example/prefix/');
export const ID = '006b33fd20aabbccddeeff00';

export const keyOf = (text: string, id = ID): string => `host-${id}-${text}`;

export interface Asked {
  method: string;
  /** below api/v1/, with the query */
  path: string;
  bearer: string;
  etag: string;
  body: unknown;
}

export function stubBrowser(): { visit(address: string): void } {
  for (const name of ['localStorage', 'sessionStorage']) {
    const items = new Map<string, string>();
    vi.stubGlobal(name, { getItem: (key: string) => items.get(key) ?? null, setItem: items.set.bind(items), removeItem: items.delete.bind(items) });
  }
  const visit = (address: string): void => void vi.stubGlobal('location', new URL(address, FOLDER));
  vi.stubGlobal('history', { state: null, replaceState: (_: unknown, __: string, address: string) => visit(address) });
  visit('');
  return { visit };
}

/** @returns the requests, as they come */
export function stubNode(answer: (request: Asked) => Response | Promise<Response>): Asked[] {
  const requests: Asked[] = [];
  vi.stubGlobal('fetch', async (url: string, { method = 'GET', headers, body }: RequestInit) => {
    const header = (name: string): string => new Headers(headers).get(name) ?? '';
    const request = { method, path: url.replace(`${FOLDER.href}api/v1/`, ''), bearer: header('Authorization').replace('Bearer ', ''), etag: header('If-Match'), body: JSON.parse(String(body ?? null)) as unknown };
    requests.push(request);
    return answer(request);
  });
  return requests;
}

export function refusal(status: number, code: string, headers: HeadersInit = {}): Response {
  return Response.json({ error: { code, message: `the node says ${code}` } }, { status, headers });
}
