/** The participant list, with raised hands first in the order in which they were raised. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { languageName } from '../settings/languagenames';
import type { Named } from '../state/marks';
import { namedOf, type Participant, type State } from '../state/state';
import { actionsFor } from './actions';
import { Avatar } from './avatar';
import { BadgesOf } from './badges';
import { Icon } from './icons';
import { InviteLink } from './invite';
import { LobbyList } from './lobbylist';
import { Menu } from './menu';
import { Name } from './name';
import { Panel } from './panel';
import { matches, PeopleSearch } from './peoplesearch';
import { nameOrDefault } from '../state/names';
import { t } from '../settings/language';

const COLLATOR = new Intl.Collator();

export function Participants({ meeting, onClose }: { meeting: Meeting; onClose(): void }) {
  const { state, moderation } = meeting;
  const [query, setQuery] = useState('');
  const others = state.participants.value;
  const hands = new Map(state.hands.value.map((id, index) => [id, index + 1]));
  const sorted = others.map((participant) => ({ participant, name: nameOrDefault(participant.name, participant.id) })).sort((a, b) => COLLATOR.compare(a.name, b.name));
  const own = state.endpoint.value;
  const rows = [
    { id: own, name: nameOrDefault(state.displayName.value, own), row: <Own key="own" meeting={meeting} hand={hands.get(own) ?? 0} /> },
    ...sorted.map(({ participant, name }) => ({
      id: participant.id,
      name,
      row: <Other key={participant.id} meeting={meeting} participant={participant} hand={hands.get(participant.id) ?? 0} speaking={state.dominant.value === participant.id} />,
    })),
  ].filter(({ name }) => matches(name, query));
  const { lobby } = meeting.modules;
  const waiting = lobby.guests.value.filter(({ name }) => matches(name, query));
  const place = ({ id }: { id: string }): number => hands.get(id) ?? hands.size + 1;
  return (
    <Panel title={t('People')} name="participants" onClose={onClose}>
      <PeopleSearch query={query} found={rows.length + waiting.length} onChange={setQuery} />
      <LobbyList state={state} lobby={lobby} guests={waiting} />
      {state.moderator.value && state.features.value.muteOthers && others.length > 0 && (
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
        {rows.sort((a, b) => place(a) - place(b)).map(({ row }) => row)}
      </ul>
      {state.features.value.invite && <InviteLink meeting={meeting} />}
    </Panel>
  );
}

interface Row extends Pick<Participant, 'id' | 'name' | 'audioMuted' | 'videoMuted'> {
  /** position among the raised hands, 0 if not raised */
  hand: number;
  speaking: boolean;
  local?: boolean;
  badges: ComponentChildren;
  menu?: ComponentChildren;
}

function Own({ meeting: { state, local }, hand }: { meeting: Meeting; hand: number }) {
  const id = state.endpoint.value;
  return (
    <Person
      id={id}
      name={nameOrDefault(state.displayName.value, id)}
      badges={<Marks state={state} id={id} named={state.named(id)} />}
      audioMuted={local.muted.value}
      videoMuted={local.camera.value === null}
      hand={hand}
      speaking={state.dominant.value === id}
      local
    />
  );
}

/** Its props are stable, so one participant's change renders one row. */
function Other({ meeting, participant, hand, speaking }: { meeting: Meeting; participant: Participant; hand: number; speaking: boolean }) {
  const name = nameOrDefault(participant.name, participant.id);
  const menu = <Menu label={t('Actions for {name}', { name })} actions={actionsFor(meeting, participant)} />;
  return <Person {...participant} name={name} hand={hand} speaking={speaking} badges={<Marks state={meeting.state} id={participant.id} named={namedOf(participant)} />} menu={menu} />;
}

function Marks({ state, id, named }: { state: State; id: string; named: Named }) {
  const language = state.channels.value.get(id);
  return (
    <>
      <BadgesOf state={state} {...named} />
      {language && (
        <span class="vouched" data-testid="mark-interpreter">
          {t('Interpreting: {language}', { language: languageName(language) })}
        </span>
      )}
    </>
  );
}

function Person({ id, name, badges, audioMuted, videoMuted, hand, speaking, local = false, menu }: Row) {
  return (
    <li data-testid="participant" data-of={id} data-speaking={speaking && !audioMuted ? '' : undefined}>
      <Avatar name={name} endpoint={id} />
      <div class="who">
        <Name name={name} mark={local ? t('you') : ''} />
        <div class="who-marks">
          {hand > 0 && (
            <span class="hand" role="img" aria-label={t('Hand raised, number {hand}', { hand })}>
              <Icon name="hand" />
              {hand}
            </span>
          )}
          {badges}
        </div>
      </div>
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
