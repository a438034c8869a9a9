// A provider of OpenID Connect with a form, by npm's oidc-provider: node provider.mjs IP:PORT CERTIFICATE KEY SECRET CALLBACK...
// People come with any name and the password "geheim"; ann is one of the teachers.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { Provider } from 'oidc-provider';

const [address, cert, key, secret, ...callbacks] = process.argv.slice(2);

const provider = new Provider(`https://${address}`, {
  clients: [{ client_id: 'atoll', client_secret: secret, redirect_uris: callbacks }],
  scopes: ['openid', 'profile', 'email', 'groups'],
  claims: { profile: ['name'], email: ['email'], groups: ['groups'] },
  cookies: { keys: [secret] },
  pkce: { required: () => true },
  features: { devInteractions: { enabled: false } },
  interactions: { url: (_, { uid }) => `/form/${uid}` },
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, name: `${id[0].toUpperCase()}${id.slice(1)} of the provider`, email: `${id}@example.org`, groups: id === 'ann' ? ['/teachers'] : [] }),
  }),
  async loadExistingGrant({ oidc }) {
    const grant = new provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope('openid profile email groups');
    await grant.save();
    return grant;
  },
});

const form = `<!doctype html><title>Provider</title><form method="post">
<input name="name" aria-label="Name"><input name="password" type="password" aria-label="Password"><button>Sign in</button></form>`;

const handle = provider.callback();
createServer({ cert: readFileSync(cert), key: readFileSync(key) }, async (request, response) => {
  if (!request.url.startsWith('/form/')) return handle(request, response);
  let body = '';
  for await (const part of request) body += part;
  const typed = new URLSearchParams(body);
  if (typed.get('password') === 'geheim') return provider.interactionFinished(request, response, { login: { accountId: typed.get('name') } });
  response.writeHead(200, { 'Content-Type': 'text/html' }).end(form);
}).listen(Number(address.split(':')[1]), address.split(':')[0]);
