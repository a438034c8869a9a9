/** Keeps the list of the other participants up to date with their presence. */
import { cameraOf, screenOf } from '../bridge/messages';
import { isMuted, isSharing, type RoomPresence } from '../xmpp/muc';
import type { Alerts } from './alerts';
import type { Participant, State } from '../state/state';

/** @param joined false for the presences of those who were there before us */
export function updateRoster(state: State, alerts: Alerts, presence: RoomPresence, joined: boolean): void {
  const participant = participantOf(presence);
  const before = state.participants.value.find(({ id }) => id === participant.id);
  state.setParticipant(participant);
  if (!joined) return;
  if (!before) alerts.arrived(participant);
  else if (before.hand === 0 && participant.hand > 0) alerts.handRaised(participant);
}

export function participantOf({ nick: id, displayName: name, moderator, person, loggedIn, jid, sources, asksForCaptions, hand }: RoomPresence): Participant {
  // A Jitsi client numbers its videos in the order in which they start, so its screen can be the first.
  const [camera, screen] = sources[cameraOf(id)]?.videoType === 'desktop' ? [screenOf(id), cameraOf(id)] : [cameraOf(id), screenOf(id)];
  return {
    id,
    name,
    moderator,
    person,
    loggedIn,
    jid,
    audioMuted: isMuted(sources, 'a'),
    videoMuted: isMuted(sources, 'v'),
    sharing: isSharing(sources),
    camera,
    screen,
    hand,
    ...(asksForCaptions && { asksForCaptions }),
  };
}
