import { options, render } from 'preact';
import { recordPageEvents } from './diagnostics/log';
import { loadHost } from './embed/loader';
import { repairedHostLink, takeLinkedHostKey } from './rooms/hostlink';
import { startLanguage } from './settings/languagechoice';
import { base } from './settings/basepath';
import { followLoginLink } from './settings/login';
import { secretIn, takeSecret } from './settings/secret';
import { explainUnsupported } from './settings/support';
import { takeToken } from './settings/token';
import { App } from './ui/app';
import { applyBranding } from './ui/branding';
import { Boundary, Crashed } from './ui/crash';
import { lazy } from './ui/lazy';
import { Unsupported } from './ui/unsupported';
import './ui/styles/index.css';

declare global {
  interface Window {
    /** from /config.js */
    config?: unknown;
  }
}

// Preact defers effects until after the next paint. On a slow device they would then undo what the user has chosen or focused since.
options.requestAnimationFrame = (flush) => queueMicrotask(flush);

recordPageEvents();
const repaired = repairedHostLink(location);
if (repaired !== '') await new Promise(() => location.replace(repaired));
const token = takeToken();
const hostKey = takeLinkedHostKey(window.config);
const secret = takeSecret();
if (followLoginLink(window.config, secret, hostKey)) await new Promise(() => undefined);
// A link that differs only in its fragment does not load the page again, and the secret cannot change during a meeting.
addEventListener('hashchange', () => {
  const linked = secretIn(location.hash);
  if (!followLoginLink(window.config, linked) && linked !== secret) location.reload();
});
await startLanguage(window.config, base());
const unsupported = explainUnsupported();
const host = await loadHost(unsupported === '');
if (unsupported === '') applyBranding(window.config, base());
const openHome = async () => (await import('./home/home')).openHome(token);
const Overflow = lazy(async () => (await import('./watch/overflow')).Overflow);
document.getElementById('no-script')?.remove();
render(<Boundary fallback={<Crashed />}>{unsupported === '' ? <App token={token} secret={secret} hostKey={hostKey} host={host} openHome={openHome} Overflow={Overflow} /> : <Unsupported reason={unsupported} />}</Boundary>, document.getElementById('app')!);
