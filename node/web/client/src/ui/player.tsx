/** Plays one audio or video track. */
import { effect } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { setVolume, type Speaker } from '../media/speaker';
import { play } from './autoplay';

interface Video {
  track: MediaStreamTrack | null;
  mirrored?: boolean;
  label: string;
  /** placeholder until the first frame has arrived */
  children?: ComponentChildren;
}

export function Video({ track, mirrored = false, label, children }: Video) {
  const element = useRef<HTMLVideoElement>(null);
  const [seen, setSeen] = useState(false);
  const [portrait, setPortrait] = useState(false);
  useEffect(() => {
    setSeen(false);
    return element.current && track ? play(element.current, track) : undefined;
  }, [track]);
  return (
    <>
      <video
        ref={element}
        muted
        playsInline
        hidden={track === null}
        class={portrait ? 'portrait' : undefined}
        style={{ transform: mirrored ? 'scaleX(-1)' : '' }}
        aria-label={label}
        onLoadedData={() => setSeen(true)}
        onResize={({ currentTarget }) => setPortrait(currentTarget.videoHeight > currentTarget.videoWidth)}
      />
      {!(seen && track) && children}
    </>
  );
}

export function Audio({ owner, track, speaker }: { owner: string; track: MediaStreamTrack; speaker: Speaker }) {
  const holder = useRef<HTMLSpanElement>(null);
  useEffect(() => {
    const player = speaker.borrow();
    holder.current?.append(player);
    const unfollow = effect(() => setVolume(player, speaker.volumeOf.value(owner)));
    const stop = play(player, track);
    return () => {
      unfollow();
      stop();
      speaker.giveBack(player);
    };
  }, [owner, track, speaker]);
  return <span ref={holder} hidden />;
}
