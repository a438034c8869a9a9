/** The actions in a participant's menu, depending on our role. */
import type { Meeting } from '../meeting/meeting';
import { nameOrDefault } from '../meeting/names';
import type { Participant } from '../meeting/state';
import { confirm } from './confirm';
import type { Action } from './menu';
import { t } from '../settings/language';

export function actionsFor(meeting: Meeting, participant: Participant): Action[] {
  const { id, name, camera, audioMuted, videoMuted, sharing, moderator, hand } = participant;
  const { moderation, state } = meeting;
  const actions: Action[] = [{ name: 'write', label: t('Send a private message'), act: () => meeting.conversation.open(id) }, pinning(meeting, camera)];
  if (!state.moderator.value) return actions;
  if (hand > 0) actions.push({ name: 'lower-hand', label: t('Lower hand'), act: () => meeting.media.askToLowerHand(id) });
  if (!audioMuted) actions.push({ name: 'mute', label: t('Mute'), act: () => moderation.mute(id, 'audio') });
  if (!videoMuted) actions.push({ name: 'camera-off', label: t('Turn camera off'), act: () => moderation.mute(id, 'video') });
  if (sharing) actions.push({ name: 'screen-off', label: t('End screen share'), act: () => moderation.mute(id, 'screen') });
  if (!moderator) actions.push({ name: 'grant', label: t('Make moderator'), act: () => moderation.grant(id) });
  const kick = (): void =>
    confirm({
      title: t('Remove {name}?', { name: nameOrDefault(name, id) }),
      text: t('They can come back with the link, unless you set or change the password.'),
      label: t('Remove from the meeting'),
      onConfirm: () => moderation.kick(id),
    });
  actions.push({ name: 'kick', label: t('Remove from the meeting'), act: kick, danger: true });
  return actions;
}

/** @param source the video to pin or unpin */
export function pinning({ stage }: Meeting, source: string): Action {
  return { name: 'pin', label: stage.pinned.value.includes(source) ? t('Unpin') : t('Pin'), act: () => stage.pin(source) };
}
