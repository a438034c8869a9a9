import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

/** Starts an OpenID provider that logs everybody in as Ann at once. The authorization code is the request's nonce. */
export async function startProvider(clientId: string): Promise<{ issuer: string; stop: () => void }> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const idToken = (nonce: string | null): string => {
    const claims = { iss: issuer, aud: clientId, sub: 'ann', name: 'Ann', nonce, iat: Math.floor(Date.now() / 1000), exp: Math.floor(Date.now() / 1000) + 600 };
    const signed = [{ alg: 'RS256', kid: '1' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
  };
  const server = createServer(async (request, response) => {
    const { pathname, searchParams: query } = new URL(request.url!, issuer);
    const json = (value: object): unknown => response.setHeader('Content-Type', 'application/json').end(JSON.stringify(value));
    if (pathname === '/authorize') response.writeHead(303, { Location: `${query.get('redirect_uri')}?state=${query.get('state')}&code=${query.get('nonce')}` }).end();
    else if (pathname === '/token') json({ access_token: 'unused', token_type: 'Bearer', id_token: idToken(new URLSearchParams(await text(request)).get('code')) });
    else if (pathname === '/keys') json({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: '1', alg: 'RS256', use: 'sig' }] });
    else json({ issuer, authorization_endpoint: `${issuer}/authorize`, token_endpoint: `${issuer}/token`, jwks_uri: `${issuer}/keys`, id_token_signing_alg_values_supported: ['RS256'] });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { issuer, stop: () => server.close().closeAllConnections() };
}
