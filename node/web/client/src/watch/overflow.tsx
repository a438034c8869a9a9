/**
 * The broadcast, for somebody who has found the meeting full. It is shown in the meeting's page, which keeps the login,
 * an embedding site's channel, and the click that allows audio.
 */
import { useEffect, useMemo } from 'preact/hooks';
import type { Meeting } from '../meeting/meeting';
import { endpoints } from './link';
import { Watch } from './page';
import { MAX_ASKER_LENGTH } from './questions';
import { Viewer } from './viewer';

export function Overflow({ meeting }: { meeting: Meeting }) {
  const { config, roomNode, person, state, local } = meeting;
  const viewer = useMemo(() => new Viewer(state.pass.peek(), person), [state, person]);
  useEffect(() => {
    const stop = (): void => viewer.stop();
    viewer.questions.edit({ name: Array.from(state.displayName.peek()).slice(0, MAX_ASKER_LENGTH).join('') });
    void viewer.watch(endpoints(config, roomNode));
    addEventListener('pagehide', stop);
    return stop;
  }, [viewer, state, config, roomNode]);
  const rejoin = (): void => {
    local.turn('audio', false);
    local.turn('video', false);
    state.advance('reset');
  };
  return <Watch viewer={viewer} person={person} room={roomNode} login={config.login} rejoin={rejoin} />;
}
