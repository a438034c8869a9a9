/** The panel in which moderators set the meeting's rules. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import type { MediaType } from '../xmpp/avmoderation';
import type { Metadata } from '../xmpp/metadata';
import { Panel } from './panel';
import { SpotlightPicker } from './spotlight';

export function HostControls({ meeting, onClose }: { meeting: Meeting; onClose(): void }) {
  const { state, modules } = meeting;
  const { components, lobby, metadata, avModeration, breakout } = modules;
  const { startMuted, permissions } = state.metadata.value;
  const drawing = modules.drawing.session.value;
  const moderated = (type: MediaType): boolean => avModeration.moderated.value.includes(type);
  const starting = (type: 'audio' | 'video', label: string) => (
    <Rule name={`start-muted-${type}`} label={label} on={startMuted[type] || moderated(type)} disabled={moderated(type)} set={(on) => metadata.set('startMuted', type, on)} />
  );
  const moderating = (type: MediaType, label: string) => <Rule name={`moderate-${type}`} label={label} on={moderated(type)} set={(on) => avModeration.enable(type, on)} />;
  const restricting = (name: string, flag: keyof Metadata['permissions'], label: string) => (
    <Rule name={`restrict-${name}`} label={label} on={permissions[flag]} set={(on) => metadata.set('permissions', flag, on)} />
  );
  return (
    <Panel title={t('Host controls')} name="host" onClose={onClose}>
      <div class="panel-body">
        {breakout.away.value && <p class="hint">{t('The lobby applies to the whole meeting, and the other rules to this room.')}</p>}
        {!breakout.away.value && breakout.rooms.value.length > 0 && <p class="hint">{t('These rules also apply in the breakout rooms.')}</p>}
        <Group title={t('Joining')}>
          {components.has('lobbyrooms') && <Rule name="lobby" label={t('Guests wait in a lobby until they are admitted')} on={lobby.on.value} set={(on) => lobby.enable(on)} />}
          {components.has('room_metadata') && starting('audio', t('Everyone starts muted'))}
          {components.has('room_metadata') && starting('video', t('Everyone starts with the camera off'))}
        </Group>
        {components.has('av_moderation') && (
          <Group title={t('Only moderators may')}>
            {moderating('audio', t('Unmute'))}
            {moderating('video', t('Turn camera on'))}
            {moderating('desktop', t('Share screen'))}
            <p class="hint">{t('You can allow it for a person in their menu.')}</p>
          </Group>
        )}
        {components.has('room_metadata') && (
          <Group title={t('Chat and polls')}>
            {restricting('chat', 'groupChatRestricted', t('Only moderators write to everyone'))}
            {restricting('private', 'privateChatRestricted', t('Private messages only to and from moderators'))}
            {components.has('polls') && restricting('polls', 'pollCreationRestricted', t('Only moderators create polls'))}
          </Group>
        )}
        {drawing && (
          <Group title={t('Drawing')}>
            <Rule name="allow-drawing" label={t('Everyone may draw, not only moderators and the presenter')} on={drawing.everyone.value} set={(on) => drawing.allowEveryone(on)} />
          </Group>
        )}
        <SpotlightPicker meeting={meeting} />
      </div>
    </Panel>
  );
}

function Group({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <fieldset>
      <legend>{title}</legend>
      {children}
    </fieldset>
  );
}

export interface Rule {
  /** data-testid */
  name: string;
  label: string;
  on: boolean;
  disabled?: boolean;
  /** Resolves with whether the node has accepted it. */
  set(on: boolean): Promise<boolean>;
}

/** Shows the user's choice until the room reports it or refuses it. */
export function Rule({ name, label, on, disabled = false, set }: Rule) {
  const [wanted, setWanted] = useState<boolean | null>(null);
  useEffect(() => {
    if (wanted === on) setWanted(null);
  }, [wanted, on]);
  const change = async (checked: boolean): Promise<void> => {
    setWanted(checked);
    if (!(await set(checked))) setWanted(null);
  };
  return (
    <label class="check">
      <input type="checkbox" data-testid={name} checked={wanted ?? on} aria-busy={wanted !== null} disabled={disabled} onChange={({ currentTarget }) => void change(currentTarget.checked)} />
      {label}
    </label>
  );
}
