import { useState } from 'preact/hooks';
import { Legal, Logo, branding } from './branding';
import { useAutofocus } from './focus';
import { makeSecret } from '../e2ee/secret';
import { resolveInput, roomOfPath } from '../settings/address';
import { base } from '../settings/basepath';
import { t } from '../settings/language';
import { secretIn, withSecret } from '../settings/secret';

export function Start() {
  const [typed, setTyped] = useState('');
  const [problem, setProblem] = useState('');
  const first = useAutofocus<HTMLInputElement>();
  const open = (event: SubmitEvent): void => {
    event.preventDefault();
    const url = resolveInput(typed, base());
    setProblem(url === null ? t('This name is too long.') : '');
    if (!url) return;
    if (event.submitter?.id !== 'encrypt' || secretIn(new URL(url).hash) !== null) location.assign(url);
    // Another site's page would ignore the secret, and a link to a start page names no meeting.
    else if (!url.startsWith(base().href) || roomOfPath(url.slice(base().href.length).split(/[?#]/)[0]!) === '') setProblem(t('Enter a name for the encrypted meeting, not a link.'));
    else location.assign(withSecret(url, makeSecret()));
  };
  return (
    <main class="card">
      <Logo />
      <h1>{branding.title}</h1>
      <p>{t('Enter a meeting name and share the link: anyone who opens it joins the same meeting. You can also paste a meeting link.')}</p>
      <form onSubmit={open}>
        <label for="room">{t('Meeting')}</label>
        <input
          id="room"
          ref={first}
          data-testid="room-name"
          value={typed}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
          autocomplete="off"
          required
        />
        <button type="submit" class="primary" data-testid="open">
          {t('Open')}
        </button>
        <button type="submit" id="encrypt" class="secondary" data-testid="open-encrypted">
          {t('Encrypted meeting')}
        </button>
      </form>
      {problem !== '' && <p role="alert">{problem}</p>}
      <Legal />
    </main>
  );
}
