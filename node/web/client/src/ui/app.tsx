/** Which screen is shown: the start page without a room, else what the meeting's phase says. */
import { effect } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Host } from '../embed/host';
import { framed, framedByNamedSite } from '../settings/trust';
import { readBinding } from '../settings/binding';
import { findHome, type Home } from '../homing/home';
import { startPrefetch } from '../loading/chunks';
import { Meeting } from '../meeting/meeting';
import { joinedInOtherTab } from '../meeting/othertabs';
import { shareSpelling } from '../meeting/title';
import { rememberVisit } from '../meeting/visit';
import { DECISION_TIME } from '../notices/notices';
import { takeLinkedHostKey } from '../rooms/hostlink';
import { storedName } from '../rooms/name';
import { displayName, hashParameters, isOneRoom, roomOfPath, roomTitle } from '../settings/address';
import { atNode, readConfig } from '../settings/config';
import { spellingOf } from '../settings/spelling';
import { remembered } from '../settings/storage';
import { base } from '../settings/basepath';
import { branding } from './branding';
import { Crashed, useCrash } from './crash';
import { CrashedCall } from './crashedcall';
import { CannotEncrypt, explainUnusable } from './encryption';
import { Ended } from './ended';
import { lazy } from './lazy';
import { LobbyScreen } from './lobby';
import { Password } from './password';
import { Prejoin } from './prejoin';
import { Consent } from './recording';
import { Room } from './room';
import type { OpenHome } from './start';
import { Waiting } from './waiting';
import { t } from '../settings/language';

/** A user who has not joined by then is reading or waiting, and the node may die meanwhile. */
const PREFETCH_DELAY = 3000;

const NotFound = lazy<object>(async () => (await import('./notfound')).NotFound);
const ScreenPicker = lazy(async () => (await import('./screenpicker')).ScreenPicker);
const Start = lazy(async () => (await import('./start')).Start);
const Unavailable = lazy(async () => (await import('./unavailable')).Unavailable);

interface Visit {
  /** of the link, '' for none */
  token: string;
  /** of the link, null for a meeting in clear */
  secret: string | null;
  /** of the link, '' for none */
  hostKey: string;
  /** the site that controls the page through the iframe API */
  host: Host | null;
  /** shows the broadcast of a full meeting */
  Overflow: FunctionComponent<{ meeting: Meeting }>;
}

export function App({ openHome, ...visit }: Visit & { openHome: OpenHome }) {
  const path = location.pathname.slice(base().pathname.length);
  if (!isOneRoom(path)) return <NotFound />;
  const room = roomOfPath(path);
  const binding = readBinding(window.config);
  if (binding?.available === false) return <Unavailable title={roomTitle(room)} binding={binding} />;
  if (room === '') return <Start openHome={openHome} />;
  const unusable = visit.secret === null ? '' : explainUnusable(visit.secret);
  return unusable === '' ? <AtHome room={room} {...visit} /> : <CannotEncrypt title={roomTitle(room)} reason={unusable} host={visit.host} />;
}

/** Chooses the node before starting the meeting, which connects to it at once. */
function AtHome({ room, ...visit }: Visit & { room: string }) {
  const found = useMemo(() => findHome(window.config), []);
  const [home, setHome] = useState<Home | null>(found instanceof Promise ? null : found);
  useEffect(() => void Promise.resolve(found).then(setHome), [found]);
  if (home !== null) return <InRoom room={room} {...visit} home={home} />;
  return (
    <main class="card">
      <h1>{roomTitle(room)}</h1>
      <p role="status" data-testid="measuring">
        {t('Looking for the nearest node …')}
      </p>
    </main>
  );
}

function InRoom({ room, token, secret, hostKey, host, Overflow, home }: Visit & { room: string; home: Home }) {
  const { meeting, name, prejoin } = useMemo(() => {
    const hash = hashParameters(location.hash);
    const config = readConfig(window.config, hash, location, base(), framedByNamedSite(window.config));
    const spelling = spellingOf(room, location.pathname, remembered('typedName'));
    config.title ||= spelling;
    return {
      meeting: new Meeting(home.node ? atNode(config, home.node) : config, room, token, secret, { name: storedName(room, window.config), hostKey }),
      name: displayName(hash) || remembered('displayName'),
      prejoin: config.prejoin,
    };
  }, [room, token, secret, hostKey, home]);
  // A rejected user returns to the prejoin screen, even if the link skipped it.
  const [asked, setAsked] = useState(prejoin);
  const { phase, displayName: called } = meeting.state;
  const title = meeting.title.value;

  useEffect(() => host?.attach(meeting, name), [host, meeting, name]);
  // The users of an embedding site may share a browser, and have no start page.
  useEffect(() => (framed() ? undefined : rememberVisit(meeting)), [meeting]);
  useEffect(() => {
    const { stored, state, notices } = meeting;
    void stored.look();
    // A link that differs only in its fragment does not load the page again.
    addEventListener('hashchange', () => {
      const key = takeLinkedHostKey(window.config);
      if (key !== '') stored.follow(key);
    });
    return stored.problem.subscribe((text) => {
      if (text !== '' && ['joining', 'joined'].includes(state.phase.peek())) notices.show({ topic: 'host-link', text, duration: DECISION_TIME });
    });
  }, [meeting]);
  useEffect(() => {
    const { unread, participants } = meeting.state;
    // Somebody who is in another tab sees what they are missing.
    return effect(() => {
      const hand = participants.value.some((other) => other.hand > 0) ? '✋ ' : '';
      document.title = `${hand}${unread.value > 0 ? `(${unread.value}) ` : ''}${title} · ${branding.title}`;
    });
  }, [meeting, title]);
  useEffect(() => {
    const text = t('You are already in this meeting in another tab. Joining twice causes an echo.');
    void joinedInOtherTab(meeting.room).then((twice) => twice && meeting.notices.show({ topic: 'other-tab', text, duration: DECISION_TIME }));
  }, [meeting]);
  useEffect(() => {
    addEventListener('pagehide', () => meeting.leaveAtOnce());
    addEventListener('online', () => meeting.reconnectNow());
    // The browser restored the page from its back/forward cache, but the connections are gone.
    addEventListener('pageshow', ({ persisted }) => persisted && location.reload());
  }, [meeting]);
  const joined = phase.value === 'joined';
  useEffect(() => startPrefetch(joined ? 0 : PREFETCH_DELAY), [joined]);
  useEffect(() => (framed() ? undefined : shareSpelling(meeting, spellingOf(meeting.roomNode, '', remembered('typedName')))), [meeting]);
  useEffect(() => {
    if (prejoin) return;
    meeting.join(name);
    setAsked(true);
  }, [meeting, prejoin, name]);

  // The boundary is here, so that the meeting and its effects outlive the error.
  const [crashed, retry] = useCrash();
  if (crashed) return <Crashed><CrashedCall meeting={meeting} retry={retry} /></Crashed>;

  switch (phase.value) {
    case 'ready':
      return asked ? <Prejoin meeting={meeting} title={title} name={called.value || name} arrived={home.arrived} /> : null;
    case 'waiting':
      return <Waiting meeting={meeting} title={title} />;
    case 'lobby':
      return <LobbyScreen meeting={meeting} title={title} />;
    case 'password':
      return <Password meeting={meeting} title={title} />;
    case 'consent':
      return <Consent meeting={meeting} title={title} />;
    case 'joining':
    case 'joined':
      return (
        <>
          <Room meeting={meeting} title={title} measured={home.measured} />
          {host?.screenPicker.sources.value && <ScreenPicker picker={host.screenPicker} />}
        </>
      );
    case 'watching':
      return <Overflow meeting={meeting} />;
    case 'left':
    case 'ended':
      return <Ended meeting={meeting} title={title} host={host} />;
  }
}
