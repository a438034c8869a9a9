/** The participant list, with raised hands first in the order in which they were raised. */
import type { ComponentChildren } from 'preact';
import type { Meeting } from '../meeting/meeting';
import type { Participant } from '../meeting/state';
import { actionsFor } from './actions';
import { Avatar } from './avatar';
import { Icon } from './icons';
import { InviteLink } from './invite';
import { Menu } from './menu';
import { Name } from './name';
import { Panel } from './panel';
import { nameOrDefault } from '../meeting/names';
import { t } from '../settings/language';

export function Participants({ meeting, onClose }: { meeting: Meeting; onClose(): void }) {
  const { state, moderation } = meeting;
  const others = state.participants.value;
  const sorted = others.map((participant) => ({ ...participant, name: nameOrDefault(participant.name, participant.id) })).sort((a, b) => a.name.localeCompare(b.name));
  const rows = [own(meeting), ...sorted.map((participant) => ({
    ...participant,
    menu: <Menu label={t('Actions for {name}', { name: participant.name })} actions={actionsFor(meeting, participant)} />,
  }))].map((row) => ({ ...row, hand: state.hands.value.indexOf(row.id) + 1 }));
  const place = ({ hand }: Row): number => hand || rows.length + 1;
  return (
    <Panel title={t('People')} name="participants" onClose={onClose}>
      {state.moderator.value && others.length > 0 && (
        <button type="button" class="secondary" data-testid="mute-others" onClick={() => moderation.muteOthers()}>
          {t('Mute everybody else')}
        </button>
      )}
      {state.moderator.value && others.some(({ hand }) => hand > 0) && (
        <button type="button" class="secondary" data-testid="lower-hands" onClick={() => meeting.lowerAllHands()}>
          {t('Lower all hands')}
        </button>
      )}
      <ul aria-label={t('People')} tabIndex={0}>
        {rows.sort((a, b) => place(a) - place(b)).map((row) => (
          <Person key={row.id} {...row} speaking={state.dominant.value === row.id} />
        ))}
      </ul>
      <InviteLink config={meeting.config} />
    </Panel>
  );
}

interface Row extends Pick<Participant, 'id' | 'name' | 'moderator' | 'audioMuted' | 'videoMuted'> {
  /** position among the raised hands, 0 if not raised */
  hand: number;
  local?: boolean;
  menu?: ComponentChildren;
}

function own({ state, local }: Meeting): Row {
  return {
    id: state.endpoint.value,
    name: nameOrDefault(state.displayName.value, state.endpoint.value),
    moderator: state.moderator.value,
    audioMuted: local.muted.value,
    videoMuted: local.camera.value === null,
    hand: 0,
    local: true,
  };
}

function Person({ id, name, moderator, audioMuted, videoMuted, hand, speaking, local = false, menu }: Row & { speaking: boolean }) {
  return (
    <li data-testid="participant" data-of={id} data-speaking={speaking ? '' : undefined}>
      <Avatar name={name} endpoint={id} />
      <div class="who">
        <Name name={name} mark={local ? t('you') : ''} />
        {moderator && <span class="role">{t('Moderator')}</span>}
      </div>
      {hand > 0 && (
        <span class="hand" role="img" aria-label={t('Hand raised, number {hand}', { hand })}>
          <Icon name="hand" />
          {hand}
        </span>
      )}
      <span class="device" role="img" aria-label={audioMuted ? t('Microphone muted') : t('Microphone on')}>
        <Icon name="microphone" off={audioMuted} />
      </span>
      <span class="device" role="img" aria-label={videoMuted ? t('Camera off') : t('Camera on')}>
        <Icon name="camera" off={videoMuted} />
      </span>
      {menu}
    </li>
  );
}
