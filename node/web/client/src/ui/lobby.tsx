/** The lobby: the screen of a waiting guest, and the moderators' list of those who wait. */
import type { Meeting } from '../meeting/meeting';
import type { Lobby } from '../modules/lobby';
import { t } from '../settings/language';
import { Avatar } from './avatar';
import { Button, IconButton } from './button';
import { LogInButton } from './login';
import { Name } from './name';
import { WaitingScreen } from './waiting';

export function LobbyScreen({ meeting, title }: { meeting: Meeting; title: string }) {
  return (
    <WaitingScreen meeting={meeting} title={title} name="lobby-waiting" text={t('You are in the lobby. You will join as soon as a moderator admits you.')}>
      <button type="button" class="secondary" data-testid="lobby-cancel" onClick={() => void meeting.leave()}>
        {t('Leave the lobby')}
      </button>
      {meeting.person.name.value === '' && <LogInButton meeting={meeting} label={t('I am the host: log in')} />}
    </WaitingScreen>
  );
}

export function LobbyList({ lobby }: { lobby: Lobby }) {
  const guests = lobby.guests.value;
  if (guests.length === 0) return null;
  const title = t('In the lobby: {count}', { count: guests.length });
  return (
    <div class="lobby">
      <div class="heading">
        <h3>{title}</h3>
        {guests.length > 1 && (
          <Button name="lobby-admit-all" onClick={() => lobby.admit(guests)}>
            {t('Admit all')}
          </Button>
        )}
      </div>
      <ul aria-label={title}>
        {guests.map((guest) => (
          <li key={guest.id} data-testid="lobby-guest" data-of={guest.id}>
            <Avatar name={guest.name} endpoint={guest.id} />
            <div class="who">
              <Name name={guest.name} />
            </div>
            <Button name="lobby-admit" primary label={t('Admit {name}', { name: guest.name })} onClick={() => lobby.admit([guest])}>
              {t('Admit')}
            </Button>
            <IconButton name="lobby-deny" icon="close" label={t('Deny {name}', { name: guest.name })} onClick={() => lobby.deny(guest)} />
          </li>
        ))}
      </ul>
    </div>
  );
}
