/** Our own presence in the current room: name, avatar, sources and raised hand. */
import type { LocalMedia } from '../media/local';
import { remember } from '../settings/storage';
import { leavePresence, ownPresence, type OwnPresence, type SourceInfo } from '../xmpp/muc';
import type { Link } from '../xmpp/link';
import type { State } from '../state/state';

type Credentials = Pick<OwnPresence, 'password' | 'ticket' | 'seat' | 'hostKey' | 'grant' | 'ask'>;

export class Self {
  /** our sources, name and avatar as last announced */
  #announced = '';

  /** @param codecs the video codecs that we accept */
  constructor(
    private readonly state: State,
    private readonly local: LocalMedia,
    private readonly codecs: readonly string[],
    private readonly link: Link,
  ) {}

  join(credentials: Credentials): void {
    this.#send(true, credentials);
  }

  /** @param status the reason that the others see, '' for none */
  leave(status = ''): void {
    this.link.send(leavePresence(this.state.room.peek(), this.state.endpoint.peek(), status));
  }

  raiseHand(up: boolean): void {
    this.state.hand.value = up ? Date.now() : 0;
    if (this.state.inside.peek()) this.#send(false);
  }

  rename(name: string): void {
    this.state.displayName.value = name.trim();
    remember('displayName', name.trim());
    this.announce();
  }

  /** Announces our sources, name and avatar if they have changed, which they also can while we are joining. */
  announce(): void {
    if (JSON.stringify(this.#profile()) !== this.#announced && this.state.inside.value) this.#send(false);
  }

  #send(join: boolean, credentials: Credentials = {}): void {
    const { room, endpoint, hand } = this.state;
    const profile = this.#profile();
    this.#announced = JSON.stringify(profile);
    this.link.send(ownPresence({ room: room.peek(), nick: endpoint.peek(), ...profile, codecs: this.codecs, join, hand: hand.peek(), ...credentials }));
  }

  #profile(): Pick<OwnPresence, 'displayName' | 'avatar' | 'spokenLanguage' | 'asksForCaptions' | 'sources'> {
    const { displayName, avatar, spokenLanguage, asksForCaptions } = this.state;
    return { displayName: displayName.value, avatar: avatar.value, spokenLanguage: spokenLanguage.value, asksForCaptions: asksForCaptions.value, sources: this.#sources() };
  }

  #sources(): SourceInfo {
    const { muted, camera, screen } = this.local;
    const endpoint = this.state.endpoint.value;
    return {
      [`${endpoint}-a0`]: { muted: muted.value },
      [`${endpoint}-v0`]: { muted: camera.value === null },
      ...(screen.video.value ? { [`${endpoint}-v1`]: { muted: false, videoType: 'desktop' } } : {}),
    };
  }
}
