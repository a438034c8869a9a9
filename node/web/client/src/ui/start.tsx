import { useState } from 'preact/hooks';
import { Legal, Logo, branding } from './branding';
import { useAutofocus } from './focus';
import { resolveInput } from '../settings/address';
import { base } from '../settings/basepath';
import { t } from '../settings/language';

export function Start() {
  const [typed, setTyped] = useState('');
  const [long, setLong] = useState(false);
  const first = useAutofocus<HTMLInputElement>();
  const open = (event: Event): void => {
    event.preventDefault();
    const url = resolveInput(typed, base());
    setLong(url === null);
    if (url) location.assign(url);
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
      </form>
      {long && <p role="alert">{t('This name is too long.')}</p>}
      <Legal />
    </main>
  );
}
