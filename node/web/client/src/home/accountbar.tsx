/** Who is logged in, and the button that changes it. */
import { useState } from 'preact/hooks';
import type { Account } from '../rooms/account';
import type { Login } from '../rooms/openid';
import { t } from '../settings/language';
import { Button } from '../ui/button';
import { Dialog } from '../ui/dialog';
import { Icon } from '../ui/icons';
import { LoginForm, offersLogin } from '../ui/loginform';
import { OwnLogin } from './ownlogin';

export function AccountBar({ account, login }: { account: Account; login: Login }) {
  const [open, setOpen] = useState(false);
  const [managing, setManaging] = useState(false);
  const close = (): void => setOpen(false);
  const user = account.user.value;
  if (!user && !offersLogin(login)) return null;
  // One button for both, so that it keeps the focus.
  return (
    <div class="account">
      {user && (
        <p data-testid="user" title={t('Logged in as {name}', { name: user.name })}>
          <Icon name="person" />
          <bdi>{user.name}</bdi>
        </p>
      )}
      {user?.handle && (
        <Button name="account" onClick={() => setManaging(true)}>
          {t('Account')}
        </Button>
      )}
      <Button name={user ? 'log-out' : 'log-in'} onClick={() => (user ? void account.logOut() : setOpen(true))}>
        {user ? t('Log out') : t('Log in')}
      </Button>
      {managing && <OwnLogin account={account} onClose={() => setManaging(false)} />}
      {open && (
        <Dialog title={t('Log in')} onClose={close} backCloses={false}>
          <LoginForm account={account} login={login} onDone={close} />
          <button type="button" class="secondary" data-testid="log-in-cancel" onClick={close}>
            {t('Cancel')}
          </button>
        </Dialog>
      )}
    </div>
  );
}
