/** A list of recordings, and what their owners can do with them. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { useDownloads } from '../playback/downloads';
import { forgetLink, keptLinks, type KeptLink } from '../rooms/links';
import type { Held, Listing } from '../rooms/listing';
import type { OwnedRecording } from '../rooms/model';
import { deleteRecording, fetchRecording, renameRecording, requireLogin } from '../rooms/owned';
import { t } from '../settings/language';
import { Icon } from '../ui/icons';
import { Menu, type Action } from '../ui/menu';
import { Problem } from '../ui/problem';
import { startOf } from '../xmpp/recording';
import { filesOf, playerOf } from './addresses';
import { Field, RequestDialog } from './fields';
import { dateAndTime, details, length, megabytes } from '../ui/format';
import { useRequest } from './request';
import { titleOf } from './roomsummary';
import { focusSection, ListEnd, Section } from './section';
import { LinkDialog, ShareDialog } from './share';

interface Recordings {
  /** data-testid */
  name: string;
  title: string;
  listing: Listing<OwnedRecording>;
  /** whether people can log in at this server */
  login: boolean;
  /** adds the links that this browser remembers */
  kept?: boolean;
  empty: string;
}

export function Recordings({ name, title, listing, login, kept = false, empty }: Recordings) {
  const [, redraw] = useState({});
  const owned = listing.all.value;
  const links = kept ? keptLinks().filter(({ id }) => listing.lacks(id)) : [];
  const remove = (id: string): void => {
    forgetLink(id);
    listing.remove(id);
    redraw({});
    // After the dialog has closed.
    setTimeout(() => focusSection(name));
  };
  const entries = [
    ...owned.map((held) => <Owned key={held.item.id} held={held} login={login} onChange={(item) => listing.replace(item)} onGone={() => remove(held.item.id)} />),
    ...links.map((link) => <Kept key={link.id} link={link} onGone={() => remove(link.id)} />),
  ];
  return (
    <Section name={name} title={title}>
      <ul class="entries">{entries.sort((a, b) => (a.key < b.key ? 1 : -1))}</ul>
      <ListEnd name="recordings" listing={listing} empty={links.length > 0 ? '' : empty} />
      {links.length > 0 && <small>{t('Only this browser remembers your link to a recording that is marked as the only copy. Copy the link or download the video.')}</small>}
    </Section>
  );
}

/** @returns what starts a download, and what says how it goes */
function useSave(): [(token: string) => void, ComponentChildren] {
  const [problem, setProblem] = useState('');
  const downloads = useDownloads(() => setProblem(''), setProblem);
  const progress = (
    <>
      {downloads.waiting && <p role="status">{t('The video is being prepared, which can take as long as the meeting did. Keep this page open.')}</p>}
      <Problem text={problem} />
    </>
  );
  return [(token) => downloads.start(filesOf(token), 'video.webm'), progress];
}

function Owned({ held, login, onChange, onGone }: { held: Held<OwnedRecording>; login: boolean; onChange(item: OwnedRecording): void; onGone(): void }) {
  const { item, api } = held;
  const { id, state, need_login: locked } = item;
  const [dialog, setDialog] = useState<'share' | 'rename' | 'delete' | null>(null);
  const close = (): void => setDialog(null);
  const { problem, run } = useRequest();
  const [save, progress] = useSave();
  const title = titleOf({ title: item.title, name: item.room });
  const both = details(title, dateAndTime(item.started));
  // The token in the list may have expired since.
  const withToken = (use: (token: string) => void): void => run(async () => use((await fetchRecording(api, id)).token));
  const owns = item.role === 'owner';
  const offered: (Action | false)[] = [
    state === 'ready' && { name: 'download', label: t('Download'), act: () => withToken(save) },
    owns && { name: 'share', label: t('Share'), act: () => setDialog('share') },
    owns && { name: 'rename', label: t('Rename'), act: () => setDialog('rename') },
    owns && (login || locked) && { name: locked ? 'allow-guests' : 'require-login', label: locked ? t('Do not require a login') : t('Require a login'), act: () => run(async () => onChange(await requireLogin(api, id, !locked))) },
    owns && !item.required && state !== 'recording' && { name: 'delete', label: t('Delete'), danger: true, act: () => setDialog('delete') },
  ];
  const actions = offered.filter((action) => action !== false);
  const unfinished = { recording: t('Being recorded'), storing: t('Being saved'), deleting: t('Being deleted'), unavailable: t('Not reachable now'), ready: '' }[state];
  return (
    <li data-testid="recording" data-of={id} data-state={state}>
      <button type="button" class="round" data-testid="recording-play" aria-label={t('Play {title}', { title: both })} onClick={() => withToken((token) => location.assign(playerOf(token)))}>
        <Icon name="play" />
      </button>
      <div class="entry-text">
        <strong dir="auto">{title}</strong>
        <small>
          {details(dateAndTime(item.started), state === 'ready' && length(item.seconds), state === 'ready' && megabytes(item.bytes))}
          {unfinished !== '' && <span class="tag urgent">{unfinished}</span>}
          {item.required && <span class="tag">{t('Cannot be deleted')}</span>}
          {locked && (
            <span class="tag" data-testid="recording-locked">
              {t('Login required')}
            </span>
          )}
        </small>
      </div>
      {actions.length > 0 && <Menu name="recording-menu" label={t('Actions for {name}', { name: both })} actions={actions} />}
      <Problem text={problem} />
      {progress}
      {dialog === 'share' && <ShareDialog held={held} onClose={close} />}
      {dialog === 'rename' && <RenameDialog held={held} onChange={onChange} onClose={close} />}
      {dialog === 'delete' && (
        <RequestDialog title={t('Delete this recording?')} text={t('{title} is deleted for everybody. This cannot be undone.', { title: both })} action={t('Delete')} danger onSubmit={() => deleteRecording(api, id).then(onGone)} onClose={close} />
      )}
    </li>
  );
}

interface Renaming {
  held: Held<OwnedRecording>;
  onChange(item: OwnedRecording): void;
  onClose(): void;
}

function RenameDialog({ held: { item, api }, onChange, onClose }: Renaming) {
  const [title, setTitle] = useState(item.title);
  const rename = (): Promise<void> => renameRecording(api, item.id, title).then(onChange);
  return (
    <RequestDialog title={t('Rename')} action={t('Save')} onSubmit={rename} onClose={onClose}>
      <Field label={t('Title')}>
        {(tie) => (
          <input
            {...tie}
            data-testid="recording-title"
            dir="auto"
            value={title}
            onInput={({ currentTarget }) => setTitle(currentTarget.value)}
          />
        )}
      </Field>
    </RequestDialog>
  );
}

function Kept({ link, onGone }: { link: KeptLink; onGone(): void }) {
  const [dialog, setDialog] = useState<'share' | 'forget' | null>(null);
  const close = (): void => setDialog(null);
  const [save, progress] = useSave();
  const title = link.title || t('Recording');
  const both = details(title, dateAndTime(startOf(link)));
  const actions = [
    { name: 'download', label: t('Download'), act: () => save(link.token) },
    { name: 'share', label: t('Share'), act: () => setDialog('share') },
    { name: 'forget', label: t('Remove'), danger: true, act: () => setDialog('forget') },
  ];
  return (
    <li data-testid="kept-recording" data-of={link.id}>
      <a class="round" data-testid="recording-play" aria-label={t('Play {title}', { title: both })} href={playerOf(link.token)}>
        <Icon name="play" />
      </a>
      <div class="entry-text">
        <strong dir="auto">{title}</strong>
        <small>
          {dateAndTime(startOf(link))}
          <span class="tag urgent">{t('Only copy')}</span>
        </small>
      </div>
      <Menu name="recording-menu" label={t('Actions for {name}', { name: both })} actions={actions} />
      {progress}
      {dialog === 'share' && <LinkDialog token={link.token} expires={new Date(link.expires * 1_000)} onClose={close} />}
      {dialog === 'forget' && (
        <RequestDialog title={t('Remove this link?')} text={t('The recording is not deleted, but without a copy of the link you cannot open it again.')} action={t('Remove')} danger onSubmit={async () => onGone()} onClose={close} />
      )}
    </li>
  );
}
