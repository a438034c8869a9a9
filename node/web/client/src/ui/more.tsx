/** The overflow menu for rarely used functions. */
import { useEffect, useState } from 'preact/hooks';
import { framed } from '../settings/trust';
import type { Meeting } from '../meeting/meeting';
import type { PanelName } from '../state/state';
import type { Feature } from '../settings/features';
import { downloadDiagnostics } from './diagnostics';
import { attendanceActions } from './attendance';
import { boardActions } from './drawing';
import { Icon, type IconName } from './icons';
import { lazy } from './lazy';
import { canLogIn, LoggedIn, LogIn } from './login';
import { Menu, type Action } from './menu';
import { PictureInPicture, usePictureInPicture } from './pictureinpicture';
import { recordingActions } from './recording';
import { openStartPage } from './startlink';
import { t } from '../settings/language';

const BroadcastDialog = lazy(async () => (await import('./broadcast')).BroadcastDialog);
const KeepRoom = lazy(async () => (await import('./keeproom')).KeepRoom);
const Lock = lazy(async () => (await import('./lock')).Lock);
const Network = lazy(async () => (await import('./network')).Network);
const Rename = lazy(async () => (await import('./rename')).Rename);
const Settings = lazy(async () => (await import('./settings')).Settings);
const Retitle = lazy(async () => (await import('./retitle')).Retitle);
const StreamPrompt = lazy(async () => (await import('./streamprompt')).StreamPrompt);
const SpeakerStats = lazy(async () => (await import('./speakerstats')).SpeakerStats);

export function More({ meeting, measured }: { meeting: Meeting; measured: string }) {
  const [open, setOpen] = useState('');
  const close = (): void => setOpen('');
  const opening = (name: string, label: string, icon: IconName): Action => ({ name, label, sign: <Icon name={icon} />, act: () => setOpen(name) });
  const { state, modules: { components, breakout, recording } } = meeting;
  const moderator = state.moderator.value;
  const panel = (name: PanelName & IconName, label: string): Action => ({ name, label, sign: <Icon name={name} />, act: () => (state.panel.value = name) });
  const mayBroadcast = moderator && components.has('broadcast') && !state.encrypted.value && !breakout.away.value;
  const who = meeting.person.name.value;
  const storedRoom = state.storedRoom.value;
  const hosting = moderator && state.inside.value && !breakout.away.value;
  useEffect(() => {
    // An embedding site manages its own rooms.
    if (hosting && !framed()) void meeting.stored.findOffer(storedRoom);
  }, [meeting, hosting, storedRoom, who]);
  const offer = hosting ? meeting.stored.offer.value : '';
  const roomSettings: Action = { name: 'room-settings', label: t('Room settings'), sign: <Icon name="star" />, act: () => openStartPage(meeting, storedRoom, '_blank') };
  const floating = usePictureInPicture(meeting);
  const float: Action = meeting.gallery.pictureInPicture.value
    ? { name: 'picture-in-picture', label: t('Close picture-in-picture'), act: () => floating.close() }
    : { name: 'picture-in-picture', label: t('Picture-in-picture'), act: () => floating.open() };
  const features = state.features.value;
  const item = (feature: Feature, action: Action, available = true): Action[] => (available && features[feature] ? [{ ...action, feature }] : []);
  const account = who === '' ? opening('log-in', t('Log in'), 'person') : opening('logged-in', t('Logged in as {name}', { name: who }), 'person');
  const diagnose = (): void => void downloadDiagnostics().catch(() => meeting.notices.show({ topic: 'meeting', text: t('This part of the page could not be loaded.') }));
  const personal = [
    ...item('settings', opening('devices', t('Settings'), 'devices')),
    ...item('closedcaptions', panel('captions', t('Captions')), components.has('captions')),
    ...item('profile', opening('rename', t('Change your name'), 'edit')),
    ...item('toggle-pip', { ...float, sign: <Icon name="floating" /> }, PictureInPicture.supported),
    ...item('settings', opening('network', t('Network'), 'network')),
    ...item('settings', { name: 'diagnostics', label: t('Download diagnostics'), sign: <Icon name="download" />, act: diagnose }),
    ...item('profile', account, who !== '' || canLogIn(meeting.config.login)),
  ];
  const activities = [
    ...boardActions(meeting),
    ...item('polls', panel('polls', t('Polls')), components.has('polls')),
    ...item('livestreaming', panel('questions', t('Questions')), meeting.modules.viewers.questions.value.size > 0 || (mayBroadcast && components.has('viewers') && recording.active.value.includes('broadcast'))),
    ...item('participants-pane', panel('breakout', t('Breakout rooms')), components.has('breakout_rooms') && ((moderator && features.addBreakoutRooms) || breakout.rooms.value.length > 0)),
    ...item('stats', opening('speaker-stats', t('Speaking time'), 'timer'), components.has('speakerstats')),
    ...attendanceActions(meeting),
  ];
  const forHosts = [
    ...item('security', panel('host', t('Host controls')), moderator && components.has('room_metadata')),
    ...item('security', { name: 'interpretation', label: t('Interpretation'), sign: <Icon name="globe" />, act: () => meeting.modules.interpretation.show(true) }, moderator && components.has('interpretation')),
    ...item('security', opening('lock', t('Password'), 'lock'), moderator),
    ...item('security', opening('retitle', t('Change the title'), 'edit'), hosting && state.localSubject.value === ''),
    ...item('security', opening('keep', t('Keep this room'), 'star'), offer === 'keep'),
    ...item('security', roomSettings, offer === 'settings'),
  ];
  const outputs = [
    ...recordingActions(recording, () => setOpen('stream')).filter(({ feature = 'recording' }) => features[feature]),
    ...item('livestreaming', opening('broadcast', t('Broadcast'), 'livestreaming'), mayBroadcast),
  ];
  const groups = [
    { label: t('For you'), actions: personal },
    { label: t('Activities'), actions: activities },
    { label: t('For hosts'), actions: forHosts },
    { label: t('Recording and broadcast'), actions: outputs },
  ];
  return (
    <>
      {groups.some(({ actions }) => actions.length > 0) && <Menu label={t('More')} name="more" id="more-button" groups={groups} />}
      {open === 'devices' && <Settings meeting={meeting} onClose={close} />}
      {open === 'rename' && <Rename meeting={meeting} onClose={close} />}
      {open === 'retitle' && <Retitle meeting={meeting} onClose={close} />}
      {open === 'lock' && <Lock meeting={meeting} onClose={close} />}
      {open === 'keep' && <KeepRoom meeting={meeting} onClose={close} />}
      {open === 'log-in' && <LogIn meeting={meeting} onClose={close} />}
      {open === 'logged-in' && <LoggedIn meeting={meeting} onClose={close} />}
      {open === 'speaker-stats' && <SpeakerStats meeting={meeting} onClose={close} />}
      {open === 'stream' && <StreamPrompt recording={recording} onClose={close} />}
      {open === 'broadcast' && mayBroadcast && <BroadcastDialog meeting={meeting} onClose={close} />}
      {open === 'network' && <Network meeting={meeting} measured={measured} onClose={close} />}
    </>
  );
}
