import { useState } from 'preact/hooks';
import { t } from '../settings/language';

interface PasswordForm {
  logIn(name: string, password: string): Promise<void>;
  /** Returns the message for what logIn rejects with. */
  explain(error: unknown): string;
  onDone(): void;
}

export function PasswordForm({ logIn, explain, onDone }: PasswordForm) {
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    setProblem('');
    try {
      await logIn(name, password);
      onDone();
    } catch (error) {
      setProblem(explain(error));
    } finally {
      setBusy(false);
    }
  };
  return (
    <form onSubmit={(event) => void submit(event)}>
      <label for="log-in-name">{t('Username')}</label>
      <input
        id="log-in-name"
        data-testid="log-in-name"
        value={name}
        onInput={({ currentTarget }) => setName(currentTarget.value)}
        autocomplete="username"
        autocapitalize="none"
        required
      />
      <label for="log-in-password">{t('Password')}</label>
      <input
        id="log-in-password"
        data-testid="log-in-password"
        type="password"
        value={password}
        onInput={({ currentTarget }) => setPassword(currentTarget.value)}
        autocomplete="current-password"
        required
      />
      {problem !== '' && (
        <p role="alert" class="problem">
          {problem}
        </p>
      )}
      <button type="submit" class="primary" data-testid="log-in-send" aria-busy={busy}>
        {t('Log in')}
      </button>
    </form>
  );
}
