/** The videos of the meeting, at the places that the gallery has chosen. */
import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { cameraOf, screenOf } from '../bridge/messages';
import type { Place } from '../layout/grid';
import type { Gallery } from '../meeting/gallery';
import type { Meeting } from '../meeting/meeting';
import { nameOrDefault } from '../state/names';
import { BOARD, type Participant } from '../state/state';
import { t } from '../settings/language';
import { actionsFor, pinning } from './actions';
import { SwitchCameraButton } from './devicebuttons';
import { Board, Drawn, ownScreenActions } from './drawing';
import { FullScreenButton } from './fullscreen';
import { Invite } from './invite';
import { Menu, type Action } from './menu';
import { Pager } from './pager';
import { Audio } from './player';
import { spotlighting } from './spotlightaction';
import { Tile } from './tile';

/** A window whose shorter side has fewer CSS pixels than this is treated as a phone. */
const PHONE_SIZE = 480;

export function Tiles({ meeting }: { meeting: Meeting }) {
  const { state, gallery } = meeting;
  const box = useRef<HTMLDivElement>(null);
  useViewport(box, gallery);
  const alone = state.phase.value === 'joined' && !state.reconnecting.value && meeting.modules.breakout.rooms.value.length === 0 && state.participants.value.length === 0;
  const features = state.features.value;
  const [dismissed, setDismissed] = useState(false);
  const watched = meeting.modules.recording.active.value.some((mode) => mode !== 'file');
  const front = gallery.front.value;

  // Every participant keeps one element at one position in the DOM. Moving it would interrupt its media and drop the focus.
  return (
    <div class="stage">
      {alone && features.invite && !dismissed && !watched && <Invite meeting={meeting} onClose={() => setDismissed(true)} />}
      <div class="tiles" ref={box}>
        {front && features.fullscreen && <FullScreenButton gallery={gallery} place={front} />}
        {gallery.tiles.value.map(({ video, ...position }) =>
          video.owner ? (
            <Remote key={video.source} meeting={meeting} screen={video.screen} owner={video.owner} {...position} />
          ) : video.source === BOARD ? (
            <Board key={video.source} meeting={meeting} {...position} />
          ) : (
            <OwnScreen key={video.source} meeting={meeting} {...position} />
          ),
        )}
        <SelfView meeting={meeting} />
        <Pager gallery={gallery} />
      </div>
    </div>
  );
}

function useViewport(element: RefObject<HTMLElement | null>, gallery: Gallery): void {
  useLayoutEffect(() => {
    const box = element.current;
    if (!box) return undefined;
    const measure = (): void =>
      gallery.setViewport({
        box: { width: box.clientWidth, height: box.clientHeight },
        pixelRatio: devicePixelRatio,
        phone: Math.min(innerWidth, innerHeight) < PHONE_SIZE,
      });
    // A hidden tab gets no resize notifications.
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(box);
    return () => observer.disconnect();
  }, [element, gallery]);
}

function SelfView({ meeting }: { meeting: Meeting }) {
  const { state, local, gallery } = meeting;
  const endpoint = state.endpoint.value;
  return (
    <Tile
      endpoint={endpoint}
      name={nameOrDefault(state.displayName.value, endpoint)}
      place={gallery.selfView.value}
      local
      chosen={meeting.modules.spotlight.source.value === cameraOf(endpoint)}
      mirrored={local.mirrored.value}
      video={local.camera.value}
      audioMuted={local.muted.value}
      moderator={state.moderator.value}
      hand={state.hands.value.indexOf(endpoint) + 1}
      reactions={state.reactions.value.filter(({ from }) => from === endpoint)}
      speaking={state.dominant.value !== '' && state.dominant.value === endpoint}
    >
      <SwitchCameraButton meeting={meeting} />
      <OwnMenu meeting={meeting} source={cameraOf(endpoint)} name={nameOrDefault(state.displayName.value, endpoint)} />
    </Tile>
  );
}

function OwnScreen({ meeting, place, large }: { meeting: Meeting; place: Place | undefined; large: boolean }) {
  const { state, local, modules } = meeting;
  const endpoint = state.endpoint.value;
  const source = screenOf(endpoint);
  return (
    <Tile endpoint={endpoint} name={nameOrDefault(state.displayName.value, endpoint)} place={place} large={large} local screen chosen={modules.spotlight.source.value === source} video={local.screen.video.value}>
      <Drawn meeting={meeting} owner={endpoint} large={large} />
      <OwnMenu meeting={meeting} source={source} name={t('Your screen')} more={ownScreenActions(meeting)} />
    </Tile>
  );
}

function OwnMenu({ meeting, source, name, more = [] }: { meeting: Meeting; source: string; name: string; more?: Action[] }) {
  const actions = [...more, ...spotlighting(meeting, source)];
  return actions.length > 0 ? <Menu label={t('Actions for {name}', { name })} actions={actions} /> : null;
}

interface Remote {
  meeting: Meeting;
  screen: boolean;
  owner: Participant;
  large: boolean;
  place: Place | undefined;
}

/** A tile on another page has stable props and reads only its audio track, so a change in a large room does not render it. */
function Remote({ meeting, screen, owner, large, place }: Remote) {
  const { state, stage, local, gallery } = meeting;
  const { id } = owner;
  const name = nameOrDefault(owner.name, id);
  const track = screen ? null : state.trackOf(id, 'audio');
  const audio = track && <Audio owner={id} track={track} speaker={local.speaker} />;
  if (!place) return <Tile endpoint={id} name={name} screen={screen} place={undefined} video={null} audio={audio} />;
  const source = screen ? owner.screen : owner.camera;
  const common = {
    endpoint: id,
    name,
    place,
    large,
    pinned: stage.pinned.value.includes(source),
    chosen: meeting.modules.spotlight.source.value === source,
    onPin: () => stage.pin(source),
    video: screen || !(owner.videoMuted || gallery.audioOnly.value) ? state.trackOf(id, 'video', screen) : null,
    suspended: state.suspended.value.has(source),
    unreadable: state.unreadable.value.get(id),
  };
  if (screen) {
    return (
      <Tile {...common} screen>
        <Drawn meeting={meeting} owner={id} large={large} />
        <Menu label={t('Actions for {name}', { name: t("{name}'s screen", { name }) })} actions={[pinning(meeting, source), ...spotlighting(meeting, source)]} />
      </Tile>
    );
  }
  return (
    <Tile
      {...common}
      audio={audio}
      audioMuted={owner.audioMuted}
      moderator={owner.moderator}
      hand={state.hands.value.indexOf(id) + 1}
      reactions={state.reactions.value.filter(({ from }) => from === id)}
      speaking={state.dominant.value === id}
      lost={state.lost.value.has(id)}
      weak={state.weak.value.has(id)}
    >
      <Menu label={t('Actions for {name}', { name })} actions={actionsFor(meeting, owner)} />
    </Tile>
  );
}
