/** The size of the audience, and what moderators need for viewers and encoders. Recording knows whether a broadcast is on. */
import { signal } from '@preact/signals';
import { amount, string, type Json } from '../xmpp/json';
import { NS } from '../xmpp/names';
import { x } from '../xmpp/xml';
import type { Components } from './components';

export type BroadcastAction = 'start' | 'stop' | 'create-keys' | 'replace-stream-key' | 'replace-viewer-key';

export class Broadcast {
  readonly viewers = signal(0);
  /** null until a moderator has asked for them; only moderators get them */
  readonly keys = signal<{ readonly stream: string; readonly viewer: string } | null>(null);

  constructor(private readonly components: Components) {}

  take(notice: Json): void {
    this.viewers.value = amount(notice['viewers']);
    if (!('streamKey' in notice)) return;
    const [stream, viewer] = [string(notice['streamKey']), string(notice['viewerKey'])];
    this.keys.value = stream === '' || viewer === '' ? null : { stream, viewer };
  }

  request(action: BroadcastAction): Promise<boolean> {
    return this.components.command('broadcast', x('broadcast', { xmlns: NS.broadcast, action }));
  }

  reset(): void {
    this.viewers.value = 0;
    this.keys.value = null;
  }
}
