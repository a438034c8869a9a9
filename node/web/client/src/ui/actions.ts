/** The actions in a participant's menu, depending on our role. */
import type { Meeting } from '../meeting/meeting';
import { nameOrDefault } from '../state/names';
import type { Participant } from '../state/state';
import type { MediaType } from '../xmpp/avmoderation';
import { confirm } from './confirm';
import type { Action } from './menu';
import { spotlighting } from './spotlightaction';
import { t } from '../settings/language';

/** Whether somebody takes part by telephone. */
function isCaller({ jid }: Participant): boolean {
  return /^[^/]*@caller\./.test(jid);
}

export function actionsFor(meeting: Meeting, participant: Participant): Action[] {
  const { id, name, camera, audioMuted, videoMuted, sharing, moderator, hand } = participant;
  const { moderation, state } = meeting;
  const features = state.features.value;
  const actions: Action[] = [];
  if (features.privateChat && !isCaller(participant)) actions.push({ name: 'write', label: t('Send a private message'), act: () => meeting.conversation.open(id) });
  actions.push(pinning(meeting, camera));
  if (!state.moderator.value) return actions;
  if (!videoMuted || meeting.modules.spotlight.source.value === camera) actions.push(...spotlighting(meeting, camera));
  if (hand > 0) actions.push({ name: 'lower-hand', label: t('Lower hand'), act: () => meeting.media.askToLowerHand(id) });
  if (features.muteOthers && !audioMuted) actions.push({ name: 'mute', label: t('Mute'), act: () => moderation.mute(id, 'audio') });
  if (features.muteOthers && !videoMuted) actions.push({ name: 'camera-off', label: t('Turn camera off'), act: () => moderation.mute(id, 'video') });
  if (features.muteOthers && sharing) actions.push({ name: 'screen-off', label: t('End screen share'), act: () => moderation.mute(id, 'screen') });
  actions.push(...approvals(meeting, participant));
  if (features.grantModerator && !moderator && !isCaller(participant)) actions.push({ name: 'grant', label: t('Make moderator'), act: () => moderation.grant(id) });
  const kick = (): void =>
    confirm({
      title: t('Remove {name}?', { name: nameOrDefault(name, id) }),
      text: !meeting.modules.lobby.on.peek() ? t('They can come back with the link, unless you set or change the password.') : t('They can come back only through the lobby.'),
      label: t('Remove from the meeting'),
      onConfirm: () => moderation.kick(id),
    });
  if (features.kick) actions.push({ name: 'kick', label: t('Remove from the meeting'), act: kick, danger: true });
  return actions;
}

/** Under moderation, allows or revokes each media type. Otherwise, asks for the microphone or the camera. */
function approvals({ modules: { components, avModeration } }: Meeting, participant: Participant): Action[] {
  const { id, moderator, audioMuted, videoMuted } = participant;
  if (!components.has('av_moderation')) return [];
  const of = (type: MediaType, allow: string, revoke: string, ask: string): Action[] => {
    const action = (verb: string, label: string, on: boolean): Action[] => [{ name: `${verb}-${type}`, label, act: () => avModeration.approve(id, type, on) }];
    if (!avModeration.moderated.value.includes(type)) return ask === '' ? [] : action('ask', ask, true);
    if (moderator) return [];
    return avModeration.isApproved(id, type) ? action('revoke', revoke, false) : action('allow', allow, true);
  };
  const audio = of('audio', t('Allow to unmute'), t('Do not allow to unmute'), audioMuted ? t('Ask to unmute') : '');
  if (isCaller(participant)) return audio;
  return [
    ...audio,
    ...of('video', t('Allow the camera'), t('Do not allow the camera'), videoMuted ? t('Ask to turn on the camera') : ''),
    ...of('desktop', t('Allow screen sharing'), t('Do not allow screen sharing'), ''),
  ];
}

/** @param source the video to pin or unpin */
export function pinning({ stage }: Meeting, source: string): Action {
  return { name: 'pin', label: stage.pinned.value.includes(source) ? t('Unpin') : t('Pin'), act: () => stage.pin(source) };
}
