/** The overflow menu for rarely used functions. */
import { useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { Dialog } from './dialog';
import { Icon, type IconName } from './icons';
import { keysOn, setKeys } from './keys';
import { Lock } from './lock';
import { canLogIn, LoggedIn, LogIn } from './login';
import { Menu, type Action } from './menu';
import { Network } from './network';
import { Level, Pickers } from './pickers';
import { t } from '../settings/language';

export function More({ meeting, measured }: { meeting: Meeting; measured: string }) {
  const [open, setOpen] = useState('');
  const close = (): void => setOpen('');
  const opening = (name: string, label: string, icon: IconName): Action => ({ name, label, sign: <Icon name={icon} />, act: () => setOpen(name) });
  const who = meeting.person.name.value;
  const actions = [
    opening('devices', t('Devices'), 'devices'),
    ...(meeting.state.moderator.value ? [opening('lock', t('Password'), 'lock')] : []),
    opening('network', t('Network'), 'network'),
    ...(who !== '' ? [opening('logged-in', t('Logged in as {name}', { name: who }), 'person')] : canLogIn(meeting.config.login) ? [opening('log-in', t('Log in'), 'person')] : []),
  ];
  return (
    <>
      <Menu label={t('More')} name="more" actions={actions} />
      {open === 'devices' && <DevicesDialog meeting={meeting} onClose={close} />}
      {open === 'lock' && <Lock meeting={meeting} onClose={close} />}
      {open === 'log-in' && <LogIn meeting={meeting} onClose={close} />}
      {open === 'logged-in' && <LoggedIn meeting={meeting} onClose={close} />}
      {open === 'network' && <Network meeting={meeting} measured={measured} onClose={close} />}
    </>
  );
}

function DevicesDialog({ meeting: { devices }, onClose }: { meeting: Meeting; onClose(): void }) {
  return (
    <Dialog title={t('Devices')} onClose={onClose}>
      <form method="dialog">
        <Pickers devices={devices} />
        <Level devices={devices} />
        <label class="check">
          <input type="checkbox" data-testid="keys" checked={keysOn.value} onChange={({ currentTarget }) => setKeys(currentTarget.checked)} />
          {t('Keyboard shortcuts: M for the microphone, V for the camera, W for the speaker view, 1 to 9 to pin a participant, space to talk')}
        </label>
        <button type="submit" class="primary" data-testid="devices-done">
          {t('Done')}
        </button>
      </form>
    </Dialog>
  );
}
