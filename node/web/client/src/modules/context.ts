/** What the modules need of the meeting. */
import type { SessionHost } from '../captions/session';
import type { LocalMedia } from '../media/local';
import type { Tone } from '../media/tones';
import type { Link } from '../xmpp/link';
import type { State } from '../state/state';
import type { Notices } from '../notices/notices';
import type { Config } from '../settings/config';

export interface Context {
  readonly state: State;
  readonly config: Config;
  /** JID of the main room */
  readonly room: string;
  /** of the link, '' in a meeting in clear */
  readonly secret: string;
  readonly link: Link;
  readonly notices: Notices;
  readonly alerts: { sound(tone: Tone): void; broadcast(name: string, text: string): void };
  readonly local: LocalMedia;
  readonly self: { raiseHand(up: boolean): void };
  /** undefined for a meeting in clear */
  readonly encryption: SessionHost['encryption'];
  /** Sends by the bridge channel. @returns whether it is open */
  readonly sendTo: (endpoint: string, payload: object) => boolean;
  /** The room has a chat message with this id, which may be one of ours that it had not confirmed. */
  readonly messageArrived: (id: string) => void;
  readonly transfer: { go(room: string): void; resume(listed: readonly string[]): void };
}
