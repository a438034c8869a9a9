/** The tile of one participant or one shared screen. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Avatar } from './avatar';
import type { Floating } from '../meeting/state';
import type { Place } from './grid';
import { Icon } from './icons';
import { Name } from './name';
import { FloatingReactions } from './reactions';
import { Media } from './player';
import type { VisibilityObserver } from './visibility';
import { t } from '../settings/language';

/** How a remote video is displayed. */
export interface VideoView {
  /** name of its source */
  source: string;
  /** observes the tile's size */
  visibility: VisibilityObserver;
  /** position on the stage if the video is large */
  place: Place | undefined;
  pinned: boolean;
  /** Pins or unpins the video. */
  onPin(): void;
}

interface Tile {
  endpoint: string;
  name: string;
  local?: boolean;
  /** a shared screen, not its owner's camera */
  screen?: boolean;
  /** absent for our own tiles */
  view?: VideoView;
  audio?: MediaStreamTrack | null;
  video: MediaStreamTrack | null;
  audioMuted?: boolean;
  speaking?: boolean;
  /** their connection is lost */
  lost?: boolean;
  /** their connection is weak */
  weak?: boolean;
  /** the node has suspended the video because our downlink is congested */
  suspended?: boolean;
  moderator?: boolean;
  /** position among the raised hands, 0 if not raised */
  hand?: number;
  reactions?: readonly Floating[];
  /** id of the speaker that plays it */
  speaker?: string;
  /** the tile's menu */
  children?: ComponentChildren;
}

export function Tile({
  endpoint,
  name,
  local = false,
  screen = false,
  view,
  audio = null,
  video,
  audioMuted = false,
  speaking = false,
  lost = false,
  weak = false,
  suspended = false,
  moderator = false,
  hand = 0,
  reactions = [],
  speaker = '',
  children,
}: Tile) {
  const tile = useRef<HTMLDivElement>(null);
  const { source = '', visibility, place, pinned = false, onPin } = view ?? {};
  useEffect(() => (tile.current ? visibility?.watch(tile.current, source, screen) : undefined), [visibility, source, screen]);
  const doubled = ({ target }: Event): void => {
    if (!(target as Element).closest('button, [popover]')) onPin?.();
  };
  const label = screen ? (local ? t('Your screen') : t("{name}'s screen", { name })) : local ? t('{name} (you)', { name }) : name;
  const identity = screen ? { 'data-screen': endpoint } : { 'data-endpoint': endpoint };
  return (
    <div
      ref={tile}
      class={`tile${speaking ? ' speaking' : ''}${screen ? ' screen' : ''}${lost ? ' away' : ''}${place ? ' large' : ''}`}
      style={placeStyle(place)}
      role="group"
      aria-label={speaking ? t('{label}, speaking', { label }) : label}
      aria-current={local || undefined}
      data-local={local ? '' : undefined}
      data-speaking={speaking ? '' : undefined}
      data-audio-muted={audioMuted ? '' : undefined}
      data-pinned={pinned ? '' : undefined}
      {...identity}
      onDblClick={doubled}
    >
      <Media kind="video" track={suspended ? null : video} mirrored={local && !screen} label={t('Video of {label}', { label })}>
        <Avatar name={name} endpoint={endpoint} />
      </Media>
      {!local && !screen && <Media kind="audio" track={audio} label={t('Audio of {label}', { label })} speaker={speaker} />}
      {hand > 0 && (
        <div class="hand" role="img" aria-label={t('Hand raised, number {hand}', { hand })}>
          <Icon name="hand" />
          {hand}
        </div>
      )}
      <FloatingReactions reactions={reactions} />
      <div class="caption">
        {pinned && (
          <span role="img" aria-label={t('Pinned')}>
            <Icon name="pin" />
          </span>
        )}
        {audioMuted && (
          <span class="muted" role="img" aria-label={t('Microphone muted')}>
            <Icon name="microphone" off />
          </span>
        )}
        {moderator && (
          <span role="img" aria-label={t('Moderator')}>
            <Icon name="star" />
          </span>
        )}
        <Name name={name} mark={[local ? t('you') : '', screen ? t('screen') : ''].filter(Boolean).join(', ')} />
        {lost && <span class="lost">{t('Connection lost')}</span>}
        {suspended && !lost && <span class="lost">{t('Video paused')}</span>}
        {weak && !lost && (
          <span class="weak">
            <Icon name="weak" off />
            <span class="words">{t('Weak connection')}</span>
          </span>
        )}
      </div>
      {children}
    </div>
  );
}

function placeStyle(place: Place | undefined): Record<string, string> {
  if (!place) return {};
  const { left, top, width, height } = place;
  return { '--left': `${left}px`, '--top': `${top}px`, '--tile-width': `${width}px`, '--tile-height': `${height}px` };
}
