/** The dialog in which users look after their own login. */
import { useState } from 'preact/hooks';
import type { Account } from '../rooms/account';
import { isRefusal } from '../rooms/api';
import { explainFailure } from '../rooms/failures';
import { t } from '../settings/language';
import { isAccountToken } from '../settings/token';
import { Button } from '../ui/button';
import { Dialog } from '../ui/dialog';
import { Problem } from '../ui/problem';
import { useRequest } from './request';

const MIN_PASSWORD_LENGTH = 8;

export function OwnLogin({ account, onClose }: { account: Account; onClose: () => void }) {
  const request = useRequest();
  const logOut = (): void => request.run(() => account.logOutEverywhere().then(onClose));
  return (
    <Dialog title={t('Account')} onClose={onClose} backCloses={false}>
      {isAccountToken(account.api.value.bearer) && <NewPassword account={account} />}
      <Problem text={request.problem} />
      <Button name="log-out-everywhere" onClick={logOut}>
        {t('Log out everywhere')}
      </Button>
      <Button name="account-close" onClick={onClose}>
        {t('Close')}
      </Button>
    </Dialog>
  );
}

function NewPassword({ account }: { account: Account }) {
  const [current, setCurrent] = useState('');
  const [next, setNext] = useState('');
  const [changed, setChanged] = useState(false);
  const request = useRequest(explain);
  const submit = (event: Event): void => {
    event.preventDefault();
    setChanged(false);
    request.run(async () => {
      await account.changePassword(current, next);
      setCurrent('');
      setNext('');
      setChanged(true);
    });
  };
  return (
    <form onSubmit={submit}>
      <label for="current-password">{t('Current password')}</label>
      <input
        id="current-password"
        type="password"
        autocomplete="current-password"
        required
        value={current}
        onInput={({ currentTarget }) => setCurrent(currentTarget.value)}
      />
      <label for="new-password">{t('New password (at least 8 characters)')}</label>
      <input
        id="new-password"
        type="password"
        autocomplete="new-password"
        required
        minLength={MIN_PASSWORD_LENGTH}
        value={next}
        onInput={({ currentTarget }) => setNext(currentTarget.value)}
      />
      <Problem text={request.problem} />
      <button type="submit" class="primary" data-testid="change-password" aria-busy={request.busy}>
        {t('Change password')}
      </button>
      <p role="status">{changed && t('Your password is changed. You are logged out everywhere else.')}</p>
    </form>
  );
}

function explain(error: unknown): string {
  const isWrong = isRefusal(error, 403) && error.code === 'forbidden';
  return isWrong ? t('The password is incorrect.') : explainFailure(error);
}
