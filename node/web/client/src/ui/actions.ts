/** The actions in a participant's menu, depending on our role. */
import { cameraOf } from '../bridge/messages';
import type { Meeting } from '../meeting/meeting';
import type { Participant } from '../meeting/state';
import type { Action } from './menu';
import { t } from '../settings/language';

/** @param onWrite starts a private message */
export function actionsFor(meeting: Meeting, participant: Participant, onWrite: (endpoint: string) => void): Action[] {
  const { id, audioMuted, videoMuted, sharing, moderator } = participant;
  const { moderation, state } = meeting;
  const actions: Action[] = [{ name: 'write', label: t('Send a private message'), act: () => onWrite(id) }, pinning(meeting, cameraOf(id))];
  if (!state.moderator.value) return actions;
  if (!audioMuted) actions.push({ name: 'mute', label: t('Mute'), act: () => moderation.mute(id, 'audio') });
  if (!videoMuted) actions.push({ name: 'camera-off', label: t('Turn camera off'), act: () => moderation.mute(id, 'video') });
  if (sharing) actions.push({ name: 'screen-off', label: t('End screen share'), act: () => moderation.mute(id, 'screen') });
  if (!moderator) actions.push({ name: 'grant', label: t('Make moderator'), act: () => moderation.grant(id) });
  actions.push({ name: 'kick', label: t('Remove from the meeting'), act: () => moderation.kick(id), danger: true });
  return actions;
}

/** @param source the video to pin or unpin */
export function pinning({ stage }: Meeting, source: string): Action {
  return { name: 'pin', label: stage.pinned.value === source ? t('Unpin') : t('Pin'), act: () => stage.pin(source) };
}
