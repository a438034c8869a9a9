/** The phases of a meeting, and the only function that leads from one to another. */

export type Phase =
  /** before the user joins */
  | 'ready'
  | 'joining'
  /** waiting for a host, a login or a place, see `State.waiting` */
  | 'waiting'
  /** waiting in the lobby for a moderator's decision */
  | 'lobby'
  /** the room requires a password, or the last one was wrong */
  | 'password'
  /** the user decides whether to join a meeting that is recorded or streamed, see `State.recorded` */
  | 'consent'
  /** This lasts while the page rejoins after a lost stream, so a room's refusal can follow it. */
  | 'joined'
  /** The meeting is full, and the user watches its broadcast, see `State.pass`. */
  | 'watching'
  /** left on purpose */
  | 'left'
  /** over for another reason, see `State.ending` */
  | 'ended';

const TARGETS = {
  /** The user joins. */
  join: 'joining',
  /** Another attempt, after a prompt or the lobby, or at another room. */
  enter: 'joining',
  wait: 'waiting',
  knock: 'lobby',
  'ask-password': 'password',
  'ask-consent': 'consent',
  admit: 'joined',
  watch: 'watching',
  /** Back to the prejoin screen: the link's token is not valid, or a viewer wants to join. */
  reset: 'ready',
  leave: 'left',
  end: 'ended',
} as const satisfies Record<string, Phase>;

export type PhaseEvent = keyof typeof TARGETS;

/** An event that does not apply, such as a room's late answer, leaves the phase as it is. */
export function nextPhase(phase: Phase, event: PhaseEvent): Phase {
  if (phase === 'left' || phase === 'ended') return phase;
  const applies = event === 'leave' || event === 'end' || (phase === 'ready') === (event === 'join');
  return applies ? TARGETS[event] : phase;
}
