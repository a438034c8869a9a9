/** Reactions, with Jitsi Meet's names and its format: a broadcast endpoint message. */
export const REACTIONS = {
  like: '👍',
  clap: '👏',
  laugh: '😀',
  surprised: '😮',
  love: '💖',
  boo: '🙁',
  silence: '😶',
} as const;

export type Reaction = keyof typeof REACTIONS;

const NAME = 'endpoint-reaction';
/** Jitsi Meet shows at most this many reactions of one message, each only once. */
export const MAX_PER_MESSAGE = 3;

/** @param now in ms since 1970 */
export function reactionsMessage(reactions: readonly Reaction[], now: number): object {
  return { colibriClass: 'EndpointMessage', to: '', msgPayload: { name: NAME, reactions, timestamp: now } };
}

/** @param payload of any endpoint message @returns the known reactions in it */
export function readReactions(payload: unknown): Reaction[] {
  if (typeof payload !== 'object' || payload === null) return [];
  const { name, reactions } = payload as { name?: unknown; reactions?: unknown };
  if (name !== NAME || !Array.isArray(reactions)) return [];
  return [...new Set(reactions)].filter((reaction): reaction is Reaction => typeof reaction === 'string' && Object.hasOwn(REACTIONS, reaction)).slice(0, MAX_PER_MESSAGE);
}
