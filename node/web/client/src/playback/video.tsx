/** The video, its chapters, which say who spoke from when, and its captions. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { t } from '../settings/language';
import { duration } from '../ui/duration';
import { label } from '../xmpp/json';
import type { RecordingFiles } from './api';
import { usePoster } from './poster';
import type { Line } from './search';
import type { Source } from './source';
import { readLines, Transcript } from './transcript';

interface Chapter {
  /** in seconds */
  readonly start: number;
  readonly end: number;
  readonly name: string;
}

/** Where playback resumed after a decode error, and how many seconds it skipped. */
interface Skip {
  readonly to: number;
  readonly length: number;
}

/** The decoder starts at the keyframe before the target, so skips grow until they are past the next keyframe. */
function nextSkip(failedAt: number, last: Skip | null): Skip {
  const again = last !== null && Math.abs(failedAt - last.to) < 2;
  const length = again ? Math.min(2 * last.length, 16) : 1;
  return { to: (again ? Math.max(failedAt, last.to) : failedAt) + length, length };
}

export function Video({ files, source }: { files: RecordingFiles; source: Source }) {
  const video = useRef<HTMLVideoElement>(null);
  const track = useRef<HTMLTrackElement>(null);
  const [chapters, setChapters] = useState<readonly Chapter[]>([]);
  const [current, setCurrent] = useState(-1);
  const captions = useRef<HTMLTrackElement>(null);
  /** null until the captions are loaded */
  const [lines, setLines] = useState<readonly Line[] | null>(null);
  const [spoken, setSpoken] = useState(-1);
  // A browser loads no track that is disabled.
  useLayoutEffect(() => {
    track.current!.track.mode = 'hidden';
    captions.current!.track.mode = 'showing';
  }, []);
  const file = source.file.value;
  // Setting src loads it, even if it is the same as before.
  useLayoutEffect(() => void (file !== null && (video.current!.src = files.url(file))), [files, file]);
  const poster = usePoster(file === null ? '' : files.url(file));
  const loaded = (): void => {
    const cues = Array.from(track.current!.track.cues ?? []) as VTTCue[];
    setChapters(cues.map((cue) => ({ start: cue.startTime, end: cue.endTime, name: label(cue.getCueAsHTML().textContent) })));
  };
  const moved = (): void => {
    const isNow = ({ start, end }: Chapter): boolean => start <= video.current!.currentTime && video.current!.currentTime < end;
    setCurrent(chapters.findLastIndex(isNow));
    setSpoken(lines?.findLastIndex(isNow) ?? -1);
  };
  const skip = useRef<Skip | null>(null);
  /** where the next file goes on */
  const resume = useRef({ at: 0, playing: false });
  const giveUp = (): void => {
    const { currentTime, paused, error } = video.current!;
    if (source.file.peek() === null) return;
    resume.current = { at: currentTime || resume.current.at, playing: !paused || resume.current.playing };
    skip.current = null;
    void source.fail(error?.code === MediaError.MEDIA_ERR_NETWORK);
  };
  const opened = (): void => {
    const { at, playing } = resume.current;
    resume.current = { at: 0, playing: false };
    if (at > 0) video.current!.currentTime = at;
    if (playing) video.current!.play().catch(() => undefined);
  };
  /** A browser that lacks the video's codec may play the audio alone. */
  const decoded = (): void => void (video.current!.videoWidth === 0 && giveUp());
  /** Chromium ends the playback at a frame that its decoder rejects, which one sender must not be able to cause. */
  const failed = (): void => {
    const element = video.current!;
    const { to } = (skip.current = nextSkip(element.currentTime, skip.current));
    if (element.error?.code !== MediaError.MEDIA_ERR_DECODE || !(to < element.duration)) return giveUp();
    const { playbackRate } = element;
    element.load();
    Object.assign(element, { currentTime: to, playbackRate });
    element.play().catch(() => undefined);
  };
  const jump = (time: number): void => {
    video.current!.currentTime = time;
    video.current!.play().catch(() => undefined);
  };
  return (
    <div class="screening">
      {/* A node outside the room's regions redirects to another origin. */}
      <video ref={video} crossOrigin="anonymous" controls playsInline poster={poster} preload="metadata" aria-label={t('Recording')} onLoadedMetadata={opened} onLoadedData={decoded} onError={failed} onTimeUpdate={moved}>
        <track ref={track} kind="chapters" label={t('Speakers')} src={files.url('speakers.vtt')} onLoad={loaded} />
        {lines?.length !== 0 && (
          <track ref={captions} kind="captions" default label={t('Captions')} src={files.url('captions.vtt')} onLoad={() => setLines(readLines(captions.current!.track))} onError={() => setLines([])} />
        )}
        <track kind="subtitles" label={t('Speakers')} srclang="und" src={files.url('speakers.vtt')} />
      </video>
      <section hidden={chapters.length === 0}>
        <h2 id="chapters">{t('Speakers')}</h2>
        <ul class="chapters" aria-labelledby="chapters">
          {chapters.map((chapter, index) => (
            <li key={index}>
              <button type="button" data-testid="chapter" aria-current={index === current} onClick={() => jump(chapter.start)}>
                <time>{duration(Math.floor(chapter.start))}</time>
                <bdi>{chapter.name}</bdi>
              </button>
            </li>
          ))}
        </ul>
      </section>
      {lines !== null && lines.length > 0 && <Transcript lines={lines} current={spoken} onJump={jump} onDownload={() => files.save('captions.vtt')} />}
    </div>
  );
}
