/** What the modules need of the meeting. */
import type { LocalMedia } from '../media/local';
import type { Alerts } from '../meeting/alerts';
import type { Link } from '../meeting/link';
import type { Self } from '../meeting/self';
import type { State } from '../meeting/state';
import type { Transfer } from '../meeting/transfer';
import type { Notices } from '../notices/notices';
import type { Config } from '../settings/config';

export interface Context {
  readonly state: State;
  readonly config: Config;
  /** JID of the main room */
  readonly room: string;
  readonly link: Link;
  readonly notices: Notices;
  readonly alerts: Alerts;
  readonly local: LocalMedia;
  readonly self: Self;
  readonly transfer: Transfer;
}
