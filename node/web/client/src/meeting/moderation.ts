/** Moderator actions, and the notices for the participants whom they affect. */
import { t } from '../settings/language';
import { grantIq, kickIq, muteIq, type Muted } from '../xmpp/moderation';
import { FOCUS } from './requests';
import type { State } from './state';

export class Moderation {
  constructor(
    private readonly state: State,
    /** JID of the room */
    private readonly room: string,
    private readonly ask: (iq: Element) => void,
  ) {}

  mute(endpoint: string, what: Muted): void {
    this.ask(muteIq(`${this.room}/${FOCUS}`, endpoint, what));
  }

  /** Mutes everybody but us. */
  muteOthers(): void {
    for (const { id, audioMuted } of this.state.participants.value) if (!audioMuted) this.mute(id, 'audio');
  }

  kick(endpoint: string): void {
    this.ask(kickIq(this.room, endpoint));
  }

  grant(endpoint: string): void {
    const jid = this.state.participants.value.find(({ id }) => id === endpoint)?.jid ?? '';
    this.ask(grantIq(this.room, endpoint, jid));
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
