/** All participants as equal tiles, or some videos large and the rest in a strip beside them. */
import { useMemo, useRef } from 'preact/hooks';
import { wantedHeight } from '../bridge/constraints';
import { cameraOf, screenOf } from '../bridge/messages';
import type { Meeting } from '../meeting/meeting';
import type { Participant } from '../meeting/state';
import { actionsFor, pinning } from './actions';
import { useSize } from './size';
import { FullScreen } from './fullscreen';
import { layout, places, type Layout } from './grid';
import { Invite } from './invite';
import { Menu } from './menu';
import { nameOrDefault } from './people';
import { VisibilityObserver } from './visibility';
import { Tile, type VideoView } from './tile';
import { t } from '../settings/language';

const GAP = 8;
/** Cameras are cropped at the sides rather than shrunk. Screens are never cropped. */
const SQUARE = 1;
/** The height of a strip tile as a fraction of the stage's, within limits in pixels. */
const STRIP = 0.15;
const STRIP_MIN = 108;
const STRIP_MAX = 200;

interface Tiles {
  meeting: Meeting;
  /** Starts a private message. */
  onWrite(endpoint: string): void;
}

export function Tiles({ meeting, onWrite }: Tiles) {
  const { state, devices, stage } = meeting;
  const whole = useRef<HTMLDivElement>(null);
  const front = useRef<HTMLDivElement>(null);
  const people = useRef<HTMLDivElement>(null);
  const [all, before, beside] = [useSize(whole), useSize(front), useSize(people)];
  const visibility = useMemo(() => new VisibilityObserver((tiles) => {
    const heights = Object.fromEntries(tiles.map(({ source, height, screen }) => [source, wantedHeight(height, screen)]));
    meeting.media.sizes.want({ heights, onStage: stage.large.value });
  }), [meeting]);
  const participants = state.participants.value;
  const ownScreen = devices.screen.value;
  const alone = state.phase.value === 'joined' && !state.reconnecting.value && participants.length === 0;

  const large = stage.large.value;
  const split = large.length > 0;
  const camera = participants.some(({ id }) => cameraOf(id) === large[0]);
  const where = places(large.length, before, GAP, layout(large.length, before.width, before.height, GAP, camera ? SQUARE : undefined));
  const view = (source: string): VideoView => ({
    source,
    visibility,
    place: where[large.indexOf(source)],
    pinned: stage.pinned.value === source,
    onPin: () => stage.pin(source),
  });

  const tiles = [
    ...participants.map((participant) => (
      <Remote key={participant.id} meeting={meeting} view={view(cameraOf(participant.id))} participant={participant} onWrite={onWrite} />
    )),
    ...participants.filter(({ sharing }) => sharing).map((participant) => (
      <Screen key={`screen-${participant.id}`} meeting={meeting} view={view(screenOf(participant.id))} participant={participant} />
    )),
    ...(ownScreen ? [<Tile key="own-screen" endpoint={state.endpoint.value} name={nameOrDefault(state.displayName.value, state.endpoint.value)} local screen video={ownScreen} />] : []),
    <Own key="own" meeting={meeting} />,
  ];
  const strip = Math.round(Math.min(STRIP_MAX, Math.max(STRIP_MIN, all.height * STRIP)));

  // A tile that becomes large keeps its element and its position in the DOM, so that video and audio are not interrupted.
  return (
    <div class={`stage${split ? ' split' : ''}`} ref={whole}>
      {alone && <Invite />}
      <div class="front" ref={front} hidden={!split}>
        {split && <FullScreen stage={whole} place={where[0]} />}
      </div>
      <div class="people" ref={people}>
        <div
          class={split ? 'strip' : 'tiles'}
          role={split ? 'group' : undefined}
          aria-label={split ? t('People') : undefined}
          tabIndex={split ? 0 : undefined}
          style={split ? stripStyle(strip) : gridStyle(layout(tiles.length, beside.width, beside.height, GAP, SQUARE))}
        >
          {tiles}
        </div>
      </div>
    </div>
  );
}

function gridStyle({ columns, width, height }: Layout): Record<string, string> {
  return {
    '--tile-width': `${width}px`,
    '--tile-height': `${height}px`,
    width: `${columns * (width + GAP) - GAP}px`,
  };
}

function stripStyle(height: number): Record<string, string> {
  return { '--tile-width': `${Math.round((height * 16) / 9)}px`, '--tile-height': `${height}px`, width: '' };
}

function Own({ meeting: { state, devices } }: { meeting: Meeting }) {
  return (
    <Tile
      endpoint={state.endpoint.value}
      name={nameOrDefault(state.displayName.value, state.endpoint.value)}
      local
      video={devices.camera.value}
      audioMuted={!devices.microphoneOn.value || devices.microphone.value === null}
      moderator={state.moderator.value}
      hand={state.hands.value.indexOf(state.endpoint.value) + 1}
      reactions={state.reactions.value.filter(({ from }) => from === state.endpoint.value)}
      speaking={state.dominant.value !== '' && state.dominant.value === state.endpoint.value}
    />
  );
}

interface Remote {
  meeting: Meeting;
  view: VideoView;
  participant: Participant;
  onWrite(endpoint: string): void;
}

function Remote({ meeting, view, participant, onWrite }: Remote) {
  const { state, devices } = meeting;
  const { id, audioMuted, videoMuted, moderator } = participant;
  const name = nameOrDefault(participant.name, id);
  return (
    <Tile
      endpoint={id}
      name={name}
      view={view}
      audio={state.trackOf(id, 'audio')}
      video={videoMuted ? null : state.trackOf(id, 'video')}
      audioMuted={audioMuted}
      moderator={moderator}
      hand={state.hands.value.indexOf(id) + 1}
      reactions={state.reactions.value.filter(({ from }) => from === id)}
      speaking={state.dominant.value === id}
      lost={state.lost.value.has(id)}
      weak={state.weak.value.has(id)}
      suspended={state.suspended.value.has(view.source)}
      speaker={devices.chosen.speaker.value}
    >
      <Menu label={t('Actions for {name}', { name })} actions={actionsFor(meeting, participant, onWrite)} />
    </Tile>
  );
}

function Screen({ meeting, view, participant: { id, name: chosen } }: Omit<Remote, 'onWrite'>) {
  const name = nameOrDefault(chosen, id);
  return (
    <Tile
      endpoint={id}
      name={name}
      screen
      view={view}
      video={meeting.state.trackOf(id, 'video', true)}
      suspended={meeting.state.suspended.value.has(view.source)}
    >
      <Menu label={t('Actions for {name}', { name: t("{name}'s screen", { name }) })} actions={[pinning(meeting, view.source)]} />
    </Tile>
  );
}
