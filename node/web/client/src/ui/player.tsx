/** Plays one audio or video track. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { forget, play } from './autoplay';

interface Media {
  kind: 'audio' | 'video';
  track: MediaStreamTrack | null;
  mirrored?: boolean;
  label: string;
  /** id of the speaker, '' for the browser's choice */
  speaker?: string;
  /** placeholder until the first frame has arrived */
  children?: ComponentChildren;
}

export function Media({ kind, track, mirrored = false, label, speaker = '', children }: Media) {
  const element = useRef<HTMLVideoElement & HTMLAudioElement>(null);
  const [seen, setSeen] = useState(false);
  useEffect(() => {
    const media = element.current;
    setSeen(false);
    if (!media) return undefined;
    media.srcObject = track ? new MediaStream([track]) : null;
    if (track) play(media);
    return () => forget(media);
  }, [track]);
  useEffect(() => {
    const media = element.current;
    if (!media || kind !== 'audio' || !('setSinkId' in media) || media.sinkId === speaker) return;
    media.setSinkId(speaker).catch((error: unknown) => console.warn('speaker not used', error));
  }, [kind, speaker]);
  if (kind === 'audio') return <audio ref={element} aria-label={label} />;
  return (
    <>
      <video
        ref={element}
        muted
        playsInline
        hidden={track === null}
        style={{ transform: mirrored ? 'scaleX(-1)' : '' }}
        aria-label={label}
        onLoadedData={() => setSeen(true)}
      />
      {!(seen && track) && children}
    </>
  );
}
