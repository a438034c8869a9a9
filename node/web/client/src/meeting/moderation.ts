/** Moderator actions, and the notices for the participants whom they affect. */
import type { AvModeration } from '../modules/avmoderation';
import { t } from '../settings/language';
import { mediaTypeOf } from '../xmpp/avmoderation';
import { grantIq, kickIq, muteIq, type Muted } from '../xmpp/moderation';
import { FOCUS } from '../xmpp/names';
import type { State } from '../state/state';

export class Moderation {
  constructor(
    private readonly state: State,
    private readonly avModeration: AvModeration,
    private readonly ask: (iq: Element) => void,
  ) {}

  /** Also revokes the participant's approval, or they could unmute again at once. */
  mute(endpoint: string, what: Muted): void {
    const type = mediaTypeOf(what);
    this.ask(muteIq(`${this.state.room.value}/${FOCUS}`, endpoint, what));
    if (this.avModeration.isApproved(endpoint, type)) this.avModeration.approve(endpoint, type, false);
  }

  /** Mutes everybody but us and the interpreters. */
  muteOthers(): void {
    for (const { id, audioMuted } of this.state.participants.value) if (!audioMuted && !this.state.channels.value.has(id)) this.mute(id, 'audio');
  }

  kick(endpoint: string): void {
    this.ask(kickIq(this.state.room.value, endpoint));
  }

  grant(endpoint: string): void {
    const jid = this.state.participants.value.find(({ id }) => id === endpoint)?.jid ?? '';
    this.ask(grantIq(this.state.room.value, endpoint, jid));
  }
}

/** @param by endpoint id of the moderator */
export function explainMuted(state: State, what: Muted, by: string): string {
  const name = state.name(by) || t('A moderator');
  switch (what) {
    case 'audio':
      return t('{name} muted you.', { name });
    case 'video':
      return t('{name} turned your camera off.', { name });
    case 'screen':
      return t('{name} ended your screen share.', { name });
  }
}
