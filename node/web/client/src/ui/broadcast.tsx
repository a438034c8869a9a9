/** The moderator's dialog for viewers (WHEP) and encoders (WHIP). */
import { useEffect, useState } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import type { BroadcastAction, BroadcastKey } from '../modules/broadcast';
import { linkBase, roomInUrl } from '../settings/address';
import { base } from '../settings/basepath';
import { t } from '../settings/language';
import { confirm } from './confirm';
import { CopyLink } from './copylink';
import { Dialog } from './dialog';
import { Problem } from './problem';
import { SpotlightPicker } from './spotlight';

export function BroadcastDialog({ meeting, onClose }: { meeting: Meeting; onClose(): void }) {
  const { config, roomNode, modules, state } = meeting;
  const { broadcast, recording } = modules;
  const [failed, setFailed] = useState(false);
  const request = async (action: BroadcastAction): Promise<void> => setFailed(!(await broadcast.request(action)));
  const keys = broadcast.keys.value;
  const missing = keys === null && state.inside.value;
  useEffect(() => {
    if (missing) void request('create-keys');
  }, [missing]);
  // The room may have been kept or renamed since the page was loaded.
  const storedRoom = state.storedRoom.value;
  useEffect(() => {
    if (storedRoom !== '') void meeting.stored.readInvitation();
  }, [storedRoom, keys?.viewer.text]);
  const on = recording.active.value.includes('broadcast');
  const [root, room] = [linkBase(base(), config), roomInUrl(roomNode)];
  const replace = (action: BroadcastAction, title: string, text: string) => (
    <button type="button" class="secondary" data-testid={action} aria-label={title} onClick={() => confirm({ title, text, label: t('Replace'), onConfirm: () => void request(action) })}>
      {t('Replace')}
    </button>
  );
  const replaceViewerKey = replace('replace-viewer-key', t('Replace the link for viewers'), t('While the meeting has a password or a lobby, viewers with the old link are disconnected.'));
  const replaceStreamKey = replace('replace-stream-key', t('Replace the stream key'), t('Encoders with the old key are disconnected.'));
  return (
    <Dialog title={t('Broadcast')} name="broadcast" onClose={onClose}>
      <Problem text={failed ? t('That was not possible.') : ''} />
      {/* With the focus on the switch, a second Enter would start a broadcast. */}
      <p tabIndex={-1} autofocus>
        {on ? t('Viewers: {count}', { count: broadcast.viewers.value }) : t('Viewers see the stage and hear everybody, without joining. Everybody in the meeting is told.')}
      </p>
      <button type="button" class="primary" data-testid="broadcast-switch" onClick={() => void request(on ? 'stop' : 'start')}>
        {on ? t('Stop broadcast') : t('Start broadcast')}
      </button>
      <SpotlightPicker meeting={meeting} />
      {keys && (
        <>
          {keys.viewer.text === '' ? (
            <>
              <p data-testid="watch-withheld">{t('You stand in for the host, so you do not get the link for viewers. You can replace it until the host returns.')}</p>
              {replaceViewerKey}
            </>
          ) : (
            <>
              <CopyLink name="watch" label={t('Link for viewers. It needs no password and skips the lobby.')} url={`${root}static/watch.html?room=${meeting.stored.alias.value || room}#viewer=${keys.viewer.text}`} quiet>
                {replaceViewerKey}
              </CopyLink>
              <Validity name="watch" of={keys.viewer} />
            </>
          )}
          <details>
            <summary data-testid="broadcast-encoder">{t('Send from an encoder, such as OBS')}</summary>
            <div>
              <CopyLink name="whip" label={t('WHIP address')} url={`${root}whip/${room}`} quiet />
              {keys.stream.text === '' ? (
                <>
                  <p data-testid="stream-key-withheld">{t('You stand in for the host, so you do not get the stream key. You can replace it until the host returns.')}</p>
                  {replaceStreamKey}
                </>
              ) : (
                <>
                  <CopyLink name="stream-key" label={t('Stream key (bearer token)')} url={keys.stream.text} action={t('Copy key')} secret quiet>
                    {replaceStreamKey}
                  </CopyLink>
                  <Validity name="stream-key" of={keys.stream} />
                </>
              )}
            </div>
          </details>
        </>
      )}
      <button type="button" class="secondary" data-testid="broadcast-done" onClick={onClose}>
        {t('Close')}
      </button>
    </Dialog>
  );
}

function Validity({ name, of }: { name: string; of: BroadcastKey }) {
  return (
    <p class="validity" data-testid={`${name}-validity`}>
      {of.lasts ? t('Also valid in later meetings of this room, until it is replaced.') : t('Valid in this meeting only.')}
    </p>
  );
}
