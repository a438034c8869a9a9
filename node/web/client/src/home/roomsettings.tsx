/** The form of a room's settings. Co-hosts can only read it. */
import { useState } from 'preact/hooks';
import { isRefusal } from '../rooms/api';
import { changeOf, fieldsOf, localDay, type Fields } from '../rooms/draft';
import { hold } from '../rooms/mine';
import { MAX_TITLE_LENGTH, type Access, type Controls } from '../rooms/model';
import { t } from '../settings/language';
import { Problem } from '../ui/problem';
import { CoHostNotes } from './cohostnotes';
import { Check, Field } from './fields';
import { useRequest } from './request';
import type { RoomView } from './roomview';
import { Section } from './section';

interface RoomSettingsForm extends RoomView {
  /** whether people can log in at this server */
  login: boolean;
  /** the user's, '' for a guest */
  handle: string;
  onDelete(): void;
}

export function RoomSettingsForm({ held: { item: room, api }, onChange, login, handle, onDelete }: RoomSettingsForm) {
  const [edits, setEdits] = useState<Partial<Fields>>({});
  const [saved, setSaved] = useState(false);
  const { busy, problem, run } = useRequest();
  const fields = { ...fieldsOf(room), ...edits };
  const change = changeOf(room, edits);
  const unsaved = Object.keys(change).length > 0;
  const owns = room.role === 'owner';

  const save = async (): Promise<void> => {
    try {
      if (unsaved) onChange(hold(api, await api.changeRoom(room.id, change, room.etag)));
      setEdits((latest) => (latest === edits ? {} : latest));
      setSaved(true);
    } catch (error) {
      if (isRefusal(error, 412)) onChange(hold(api, await api.room(room.id)));
      throw error;
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    run(save);
  };
  const edit = (more: Partial<Fields>): void => setEdits((earlier) => ({ ...earlier, ...more }));
  const typed = (field: 'title' | 'name' | 'coHosts' | 'lastDay') => ({
    value: fields[field],
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) => edit({ [field]: currentTarget.value }),
  });
  const access = (value: Access, label: string) => <Check name={`access-${value}`} group="access" label={label} on={fields.access === value} onChange={() => edit({ access: value })} />;
  const control = (name: keyof Controls, label: string) => <Check name={name.replaceAll('_', '-')} label={label} on={fields[name]} onChange={(on) => edit({ [name]: on })} />;

  return (
    <Section name="room-settings" title={t('Settings')}>
      {!owns && <p data-testid="read-only">{t('You are a co-host. Only the owner can change this room.')}</p>}
      <form class="spaced" onSubmit={submit}>
        <fieldset class="spaced" disabled={!owns}>
          <Field label={t('Title')}>{(tie) => <input {...tie} {...typed('title')} data-testid="setting-title" dir="auto" autocomplete="off" maxLength={MAX_TITLE_LENGTH} />}</Field>
          <Field label={t('Name in the link')} hint={t('A new name changes all links of the room.')}>
            {(tie) => <input {...tie} {...typed('name')} data-testid="setting-name" dir="auto" autocomplete="off" autocapitalize="none" spellcheck={false} required />}
          </Field>
          <fieldset>
            <legend>{t('Once a host is there')}</legend>
            {access('lobby', t('Guests wait in a lobby until they are admitted'))}
            {access('open', t('Anyone with the link can enter'))}
            {(login || room.access === 'login') && access('login', t('Only people who have logged in can enter'))}
          </fieldset>
          <fieldset>
            <legend>{t('Joining')}</legend>
            {control('start_audio_muted', t('Everyone starts muted'))}
            {control('start_video_muted', t('Everyone starts with the camera off'))}
          </fieldset>
          <fieldset>
            <legend>{t('Only moderators may')}</legend>
            {control('moderate_audio', t('Unmute'))}
            {control('moderate_video', t('Turn camera on'))}
            {control('moderate_screen', t('Share screen'))}
          </fieldset>
          <fieldset>
            <legend>{t('Chat and polls')}</legend>
            {control('restrict_chat', t('Only moderators write to everyone'))}
            {control('restrict_private_chat', t('Private messages only to and from moderators'))}
            {control('restrict_polls', t('Only moderators create polls'))}
          </fieldset>
          {(login || room.recordings_need_login) && (
            <fieldset>
              <legend>{t('Recordings')}</legend>
              <Check name="recordings-need-login" label={t('Only people who have logged in can watch')} on={fields.recordingsNeedLogin} onChange={(on) => edit({ recordingsNeedLogin: on })} />
            </fieldset>
          )}
          {(login || room.co_hosts.length > 0) && (
            <Field label={t('Co-hosts')} hint={`${t('Usernames or email addresses, one on each line.')} ${handle && t('Yours is “{handle}”.', { handle })}`}>
              {(tie) => <textarea {...tie} {...typed('coHosts')} data-testid="setting-co-hosts" rows={3} autocapitalize="none" spellcheck={false} />}
            </Field>
          )}
          {owns && room.co_hosts.length > 0 && <CoHostNotes room={room} edited={change.co_hosts ?? room.co_hosts} />}
          <Field label={t('Last day (optional)')} hint={t('The room is deleted after this day, or else after a year without use.')}>
            {(tie) => <input {...tie} {...typed('lastDay')} data-testid="setting-expires" type="date" min={'expires' in change ? localDay(new Date()) : undefined} max="9999-12-30" />}
          </Field>
        </fieldset>
        {owns && (
          <div class={`save${unsaved ? ' unsaved' : ''}`}>
            <Problem text={problem} />
            <button type="submit" class="primary" data-testid="room-save" aria-busy={busy}>
              {t('Save')}
            </button>
            <p role="status" data-testid="room-saved">
              {unsaved ? t('Not saved yet') : saved ? t('Saved.') : ''}
            </p>
            {!unsaved && (
              <button type="button" class="secondary danger" data-testid="room-delete" onClick={onDelete}>
                {t('Delete room')}
              </button>
            )}
          </div>
        )}
      </form>
    </Section>
  );
}
