/** Messages of the bridge channel: JSON objects whose `colibriClass` says what they are. */
import { readLoss } from './uplinkloss';
import { readReactions, type Reaction } from './reactions';
import { readMappings, type Kind, type Mapping } from './slots';
import { readTopology, type Topology } from './topology';

export type BridgeMessage =
  | { class: 'hello' }
  | { class: 'map'; kind: Kind; mappings: Mapping[] }
  | { class: 'forwarded'; sources: string[] }
  /** sources that the node reduces or suspends because our downlink is congested */
  | { class: 'downlink'; reduced: string[]; suspended: string[]; overloaded: boolean }
  /** a participant's uplink loss, in percent */
  | { class: 'loss'; endpoint: string; loss: number }
  | { class: 'dominant'; endpoint: string; silence: boolean }
  /** whether the node receives anything from a participant */
  | { class: 'connectivity'; endpoint: string; active: boolean }
  | { class: 'constraints'; source: string; maxHeight: number; thumbnail?: true }
  | { class: 'reactions'; endpoint: string; reactions: Reaction[] }
  /** a participant asks us to lower our hand */
  | { class: 'lower-hand'; endpoint: string }
  /** from the site that embeds a participant's page */
  | { class: 'text'; endpoint: string; text: string }
  /** a key message of an encrypted meeting */
  | { class: 'keys'; endpoint: string; payload: unknown }
  /** a caption or a refusal from the node */
  | { class: 'transcriber'; payload: unknown }
  /** the start of the session's ID, in groups that can be read aloud */
  | { class: 'session'; id: string }
  | { class: 'topology'; topology: Topology };

/** The node answers an empty report with the session's ID. */
export const SESSION_REQUEST = { colibriClass: 'AtollReport' };

/** Whom captions come from. The node writes the sender of every message, and no participant has this id. */
export const TRANSCRIBER = 'transcriber';

/** Jitsi Meet's names for these endpoint messages. */
const LOWER_HAND = 'lower-hand-message';
export const ENDPOINT_TEXT = 'endpoint-text-message';

/** Parses a message. Returns undefined for an unknown class or a malformed message. */
export function readMessage(data: unknown): BridgeMessage | undefined {
  if (typeof data !== 'string') return undefined;
  let message: Record<string, unknown>;
  try {
    message = JSON.parse(data) as Record<string, unknown>;
  } catch {
    return undefined;
  }
  if (typeof message !== 'object' || message === null) return undefined;
  switch (message['colibriClass']) {
    case 'ServerHello':
      return { class: 'hello' };
    case 'VideoSourcesMap':
      return { class: 'map', kind: 'video', mappings: readMappings(message['mappedSources']) };
    case 'AudioSourcesMap':
      return { class: 'map', kind: 'audio', mappings: readMappings(message['mappedSources']) };
    case 'ForwardedSources': {
      const sources = message['forwardedSources'];
      if (!Array.isArray(sources)) return undefined;
      return { class: 'forwarded', sources: strings(sources) };
    }
    case 'ConnectionStats':
      return { class: 'downlink', reduced: strings(message['reducedSources']), suspended: strings(message['suspendedSources']), overloaded: message['nodeOverloaded'] === true };
    case 'EndpointStats':
      return lossOf(message['from'], message);
    case 'DominantSpeakerEndpointChangeEvent': {
      const endpoint = message['dominantSpeakerEndpoint'];
      if (typeof endpoint !== 'string') return undefined;
      return { class: 'dominant', endpoint, silence: message['silence'] === true };
    }
    case 'EndpointConnectivityStatusChangeEvent': {
      const { endpoint, active } = message;
      if (typeof endpoint !== 'string') return undefined;
      return { class: 'connectivity', endpoint, active: String(active) === 'true' };
    }
    case 'SenderSourceConstraints': {
      const { sourceName, maxHeight, thumbnail } = message;
      if (typeof sourceName !== 'string' || typeof maxHeight !== 'number') return undefined;
      return { class: 'constraints', source: sourceName, maxHeight, ...(thumbnail === true && { thumbnail }) };
    }
    case 'EndpointMessage': {
      const { from, msgPayload } = message;
      const { type, values, name, text } = (msgPayload ?? {}) as Record<string, unknown>;
      if (from === TRANSCRIBER) return { class: 'transcriber', payload: msgPayload };
      if (type === 'stats') return lossOf(from, values);
      if (type === 'atoll-e2ee' && typeof from === 'string') return { class: 'keys', endpoint: from, payload: msgPayload };
      if (name === LOWER_HAND && typeof from === 'string') return { class: 'lower-hand', endpoint: from };
      if (name === ENDPOINT_TEXT && typeof from === 'string' && typeof text === 'string') return { class: 'text', endpoint: from, text };
      const reactions = readReactions(msgPayload);
      if (typeof from !== 'string' || reactions.length === 0) return undefined;
      return { class: 'reactions', endpoint: from, reactions };
    }
    case 'AtollSession': {
      const groups = typeof message['id'] === 'string' && /^([\da-f]{4})([\da-f]{4})([\da-f]{4})/.exec(message['id']);
      return groups ? { class: 'session', id: groups.slice(1).join('-') } : undefined;
    }
    case 'AtollTopology': {
      const topology = readTopology(message);
      return topology && { class: 'topology', topology };
    }
    default:
      return undefined;
  }
}

function strings(list: unknown): string[] {
  return Array.isArray(list) ? list.filter((one) => typeof one === 'string') : [];
}

function lossOf(endpoint: unknown, stats: unknown): BridgeMessage | undefined {
  const loss = readLoss(stats);
  return typeof endpoint === 'string' && loss !== undefined ? { class: 'loss', endpoint, loss } : undefined;
}

/** Returns the source name of a participant's camera. */
export function cameraOf(endpoint: string): string {
  return `${endpoint}-v0`;
}

export function screenOf(endpoint: string): string {
  return `${endpoint}-v1`;
}

/** @param to an endpoint id, '' for everyone */
export function endpointMessage(to: string, msgPayload: object): object {
  return { colibriClass: 'EndpointMessage', to, msgPayload };
}

export function lowerHandMessage(to: string): object {
  return endpointMessage(to, { name: LOWER_HAND });
}

export function textMessage(to: string, text: string): object {
  return endpointMessage(to, { name: ENDPOINT_TEXT, text });
}

export function sourceVideoType(sourceName: string, videoType: 'camera' | 'desktop' | 'none'): object {
  return { colibriClass: 'SourceVideoTypeMessage', sourceName, videoType };
}
