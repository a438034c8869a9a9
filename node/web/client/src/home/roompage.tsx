/** A stored room's page, at #room=<id>. */
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { explainFailure } from '../rooms/failures';
import type { Held } from '../rooms/listing';
import { deleteRoom, hold, openRoom, recordingsOf } from '../rooms/mine';
import type { StoredRoom } from '../rooms/model';
import { t } from '../settings/language';
import { branding } from '../ui/branding';
import { Button } from '../ui/button';
import { Icon } from '../ui/icons';
import { Problem } from '../ui/problem';
import { meetingOf, pageConfig } from './addresses';
import { CalendarDialog } from './calendar';
import { RequestDialog } from './fields';
import { date } from '../ui/format';
import { offersLogin } from '../ui/loginform';
import { Recordings } from './recordings';
import { useRequest } from './request';
import { RoomLinks } from './roomlinks';
import { RoomSettingsForm } from './roomsettings';
import { Marks, titleOf } from './roomsummary';
import type { RoomView } from './roomview';
import type { HomeState } from './state';

export function RoomPage({ home, id }: { home: HomeState; id: string }) {
  const api = home.account.api.value;
  /** a text says why there is no room to show */
  const [found, setFound] = useState<Held<StoredRoom> | { problem: string } | null>(null);
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    const { made } = home;
    home.made = null;
    setFound(made);
    if (made) return undefined;
    let wanted = true;
    const missing = { problem: t('This room does not exist, or you are not one of its hosts. Log in, or open its host link in this browser.') };
    void openRoom(api, id).then((held) => held ?? missing, (error) => ({ problem: explainFailure(error) })).then((result) => wanted && setFound(result));
    return () => void (wanted = false);
  }, [api, id, attempt]);

  if (found && 'item' in found) return <Room home={home} held={found} onChange={setFound} />;
  return (
    <Head title={t('Room')}>
      <p role="status" class={found ? 'problem' : undefined} data-testid="room-status">
        {found?.problem ?? t('Loading …')}
      </p>
      {found && (
        <div class="row">
          <Button name="room-retry" onClick={() => setAttempt(attempt + 1)}>
            {t('Try again')}
          </Button>
        </div>
      )}
    </Head>
  );
}

function Head({ title, children }: { title: string; children: ComponentChildren }) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  useEffect(() => {
    document.title = `${title} · ${branding.title}`;
    return () => void (document.title = branding.title);
  }, [title]);
  return (
    <div class="card room-head">
      <a class="back" data-testid="back" href="#">
        <Icon name="previous" />
        {t('Start page')}
      </a>
      <h1 ref={heading} tabIndex={-1} data-testid="room-heading">
        <bdi>{title}</bdi>
      </h1>
      {children}
    </div>
  );
}

export function Room({ home, held, onChange }: RoomView & { home: HomeState }) {
  const { item: room, api } = held;
  const [dialog, setDialog] = useState<'calendar' | 'delete' | null>(null);
  const close = (): void => setDialog(null);
  const recordings = useMemo(() => recordingsOf(api, room.id), [api.bearer, room.id, room.recordings_need_login]);
  useEffect(() => void recordings.load(), [recordings]);
  const user = home.account.user.value;
  const login = user !== null || offersLogin(home.login);
  const remove = async (): Promise<void> => {
    await deleteRoom(held);
    location.replace('#');
  };
  return (
    <>
      <Head title={titleOf(room)}>
        <small>
          {room.last_used === '' ? t('No meeting yet') : t('Last meeting on {day}', { day: date(new Date(`${room.last_used}T12:00`)) })}
          <Marks held={held} />
        </small>
        <Standing held={held} onChange={onChange} />
        {room.state === 'active' && (
          <div class="row">
            <a class="primary with-icon" data-testid="start-meeting" href={meetingOf(held)}>
              <Icon name="camera" />
              {t('Start meeting')}
            </a>
            <button type="button" class="secondary with-icon" data-testid="calendar" onClick={() => setDialog('calendar')}>
              <Icon name="calendar" />
              {t('Calendar invitation')}
            </button>
          </div>
        )}
      </Head>
      <div class="column">
        {/* The name of an inactive room may lead to somebody else's meeting. */}
        {room.state === 'active' && <RoomLinks held={held} onChange={onChange} />}
        {(pageConfig().recording.file || room.state !== 'active' || recordings.all.value.length > 0) && <Recordings name="room-recordings" title={t('Recordings')} listing={recordings} login={login} empty={t('No recordings yet.')} />}
      </div>
      <div class="column">
        <RoomSettingsForm held={held} onChange={onChange} login={login} handle={user?.handle ?? ''} onDelete={() => setDialog('delete')} />
      </div>
      {dialog === 'calendar' && <CalendarDialog held={held} onClose={close} />}
      {dialog === 'delete' && (
        <RequestDialog
          title={t('Delete {title}?', { title: titleOf(room) })}
          text={`${t('Its settings and keys are lost, and anybody can take its name.')} ${room.owner === '' ? t('You can then no longer list or delete its recordings, so download or delete them first.') : t('You keep its recordings.')}`}
          action={t('Delete room')}
          danger
          onSubmit={remove}
          onClose={close}
        />
      )}
    </>
  );
}

/** Says what keeps a room from working as its settings promise. */
function Standing({ held: { item: room, api }, onChange }: RoomView) {
  const { problem, run } = useRequest();
  const rename = (): void => run(async () => onChange(hold(api, await api.changeRoom(room.id, { name: '' }))));
  return (
    <>
      {room.state === 'displaced' && (
        <div class="problem" data-testid="room-displaced">
          <p>{t('Somebody else claimed the name {name} first, so its links now lead to their room. This room keeps its settings and recordings, and needs a new name.', { name: room.name })}</p>
          {room.role === 'owner' && (
            <Button name="room-new-name" primary onClick={rename}>
              {t('Get a new name')}
            </Button>
          )}
        </div>
      )}
      {room.state === 'expired' && (
        <p class="problem" data-testid="room-expired">
          {t('This room has expired and will be deleted within a day. To keep it, its owner must change its last day.')}
        </p>
      )}
      <Problem text={problem} />
    </>
  );
}
