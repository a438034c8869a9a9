/**
 * What the node's /config.js says (window.config), with the part of it that a link may override in its hash.
 * Links never override where the page connects to.
 */
import { readBinding } from './binding';
import { failoverOrigins, nodeOrigins } from './nodes';
import { underBase } from './basepath';
import { readFeatures, type Features } from './features';
import { flag, inConfig, inLink, number, overridden, text, type Lookup } from './values';

/** In characters. */
export const MAX_SUBJECT_LENGTH = 200;

export interface Config {
  hosts: { domain: string; muc: string; focus: string };
  /** XMPP over WebSocket (RFC 7395), without a query. */
  websocket: string;
  /** The XMPP WebSocket URLs of other nodes. */
  elsewhere: readonly string[];
  /** the origins of the nodes in config.js, by name */
  nodes: ReadonlyMap<string, string>;
  /** video codecs, the preferred first */
  codecs: readonly string[];
  /** whether a slow device sends and receives less video */
  adaptive: boolean;
  prejoin: boolean;
  startWithAudioMuted: boolean;
  startWithVideoMuted: boolean;
  /** Whoever joins when this many people are present starts muted. */
  startAudioMuted: number;
  /** Whoever joins when this many people are present starts with the camera off. */
  startVideoMuted: number;
  audioQuality: AudioQuality;
  /** The base of invitation links, '' for the page's own address. */
  inviteUrl: string;
  /** Height of the captured video in pixels. */
  resolution: number;
  /** the subject of a room that has none */
  subject: string;
  /** a title that only this user sees, instead of the subject */
  localSubject: string;
  /** the title of a meeting without a subject, instead of the room's name */
  title: string;
  /** Starts without the user's camera and without those of the others. */
  audioOnly: boolean;
  /** the most videos of others that are shown at once */
  lastN: number;
  /** the language that captions expect of the user, '' for that of the page */
  spokenLanguage: string;
  features: Features;
  /** whether the node can record to a file, and stream */
  recording: { file: boolean; stream: boolean };
  /** whether people can call in by telephone */
  dialIn: boolean;
  /** Occupants whose real JID is at this domain are recorders. */
  hiddenDomain: string;
  /** Whether the page is below a tenant's path. A tenant has its own rooms. */
  tenant: boolean;
  /** How people log in. */
  login: LoginMethods;
}

export interface AudioQuality {
  stereo: boolean;
  /** of the Opus encoder in bit/s, 0 for the browser's default */
  bitrate: number;
}

export interface LoginMethods {
  /** with username and password */
  passwords: boolean;
  /** OpenID Connect providers and their login URLs */
  openid: readonly { name: string; url: string }[];
}

type Json = Record<string, unknown>;

function object(value: unknown): Json {
  return typeof value === 'object' && value !== null ? (value as Json) : {};
}

function string(value: unknown, fallback: string): string {
  return typeof value === 'string' && value !== '' ? value : fallback;
}

function prejoinSetting(lookup: Lookup): unknown {
  const section = lookup('config.prejoinConfig');
  return lookup('config.prejoinConfig.enabled') ?? (typeof section === 'object' ? undefined : section) ?? lookup('config.prejoinPageEnabled');
}

/** Above this number of microphones, the node no longer forwards all of them. */
const LARGE_ROOM = 10;

const CODECS: readonly string[] = ['VP8', 'VP9', 'H264', 'AV1'];

/** Returns the known codecs that are listed, followed by the rest. */
function codecs(order: unknown): readonly string[] {
  const named = Array.isArray(order) ? order.map((name) => String(name).toUpperCase()) : [];
  return [...new Set([...named.filter((name) => CODECS.includes(name)), ...CODECS])];
}

function absolute(url: string, location: Location | URL): string {
  const made = new URL(url, location.href);
  if (made.protocol === 'http:') made.protocol = 'ws:';
  if (made.protocol === 'https:') made.protocol = 'wss:';
  return made.href;
}

const MAX_PROVIDERS = 8;

function loginMethods(login: unknown, folder: URL): LoginMethods {
  const { passwords, openid } = object(login);
  const named = (Array.isArray(openid) ? openid : []).map((one) => ({ name: string(object(one)['name'], ''), url: string(object(one)['url'], '') }));
  const usable = named.filter(({ name, url }) => name !== '' && url !== '' && URL.canParse(url, folder.href) && /^https?:$/.test(new URL(url, folder).protocol));
  return { passwords: passwords === true, openid: usable.slice(0, MAX_PROVIDERS).map(({ name, url }) => ({ name, url: underBase(folder, url) })) };
}

/** Returns a socket's path at a node that is reached by its own name, where there is no proxy's prefix. */
function pathAtNode(websocket: string, tenant: boolean): string {
  return `/${new URL(websocket).pathname.slice(1).split('/').slice(tenant ? -2 : -1).join('/')}`;
}

/** Returns the WebSocket URLs of the cluster's domain, if the page came from a node's name, and of the nodes in config.js. */
function elsewhere(websocket: string, domain: string, location: Location | URL, config: Json): readonly string[] {
  const pathname = pathAtNode(websocket, string(config['tenant'], '') !== '');
  const origins = [...failoverOrigins(config['nearest'])];
  // The cluster's domain may resolve to a node outside a bound room's regions.
  if (readBinding(config) === null && location.hostname.endsWith(`.${domain}`)) origins.unshift(`${location.protocol}//${domain}${location.port === '' ? '' : `:${location.port}`}`);
  return origins.map((origin) => absolute(`${origin}${pathname}`, location));
}

/** Returns the configuration with its stream at another node, and this one as the first to fall back on. */
export function atNode(config: Config, origin: string): Config {
  const websocket = absolute(pathAtNode(config.websocket, config.tenant), new URL(origin));
  return { ...config, websocket, elsewhere: [...new Set([config.websocket, ...config.elsewhere])].filter((url) => url !== websocket) };
}

/**
 * Returns the WebSocket URLs of a node, the likeliest first. The page's CSP allows only the nodes in config.js and those below the domain.
 * @param url its origin according to the server, '' for none
 */
export function socketsOf(config: Config, node: string, url: string): string[] {
  const at = (origin: string): string => absolute(pathAtNode(config.websocket, config.tenant), new URL(origin));
  // The first of these may have the prefix of a proxy.
  const known = [config.websocket, ...config.elsewhere, ...[...config.nodes.values()].map(at)];
  const allowed = (socket: string): string[] => {
    const { origin } = new URL(socket);
    const belowDomain = origin.startsWith('wss:') && origin.endsWith(`.${config.hosts.domain}`);
    return [...known.filter((one) => new URL(one).origin === origin), ...(belowDomain ? [socket] : [])].slice(0, 1);
  };
  const origins = [url, config.nodes.get(node) ?? ''].filter((origin) => /^(http|ws)s?:/.test(origin) && URL.canParse(origin));
  return [...new Set(origins.map(at).flatMap(allowed))];
}

/**
 * @param base window.config, whatever it is
 * @param hash the values of the link's hash, by their dotted name (see hashParameters)
 * @param location where the page was loaded from; gives the defaults
 * @param folder see baseOf
 * @param embedded whether a site that the operator trusts frames the page
 */
export function readConfig(base: unknown, hash: ReadonlyMap<string, unknown>, location: Location | URL, folder = new URL('/', location.href), embedded = false): Config {
  const config = object(base);
  const hosts = object(config['hosts']);
  const domain = string(hosts['domain'], location.hostname);
  const [own, link, either] = [inConfig(base), inLink(hash), overridden(base, hash)];
  const ownPrejoin = flag(prejoinSetting(own), true);
  const prejoin = flag(prejoinSetting(link), ownPrejoin);
  // Any site can send its visitors to a link. Without the prejoin screen the user has not consented, so a link may mute but never unmute.
  const startsMuted = (name: string): boolean => flag(either(name)) || (!prejoin && !embedded && (ownPrejoin || flag(own(name))));
  const threshold = (name: string, fallback: number): number => (either(name) === false ? Infinity : number(either(name), fallback, 0, Infinity));
  const audioOnly = flag(either('config.startAudioOnly') ?? either('config.startLowBandwidthMode'));
  const websocket = absolute(underBase(folder, string(config['websocket'], 'xmpp-websocket')), location);
  return {
    hosts: {
      domain,
      muc: string(hosts['muc'], `conference.${domain}`),
      focus: string(hosts['focus'], `focus.${domain}`),
    },
    websocket,
    elsewhere: elsewhere(websocket, domain, location, config),
    nodes: nodeOrigins(config['nearest']),
    codecs: codecs(either('config.videoQuality.codecPreferenceOrder')),
    adaptive: flag(either('config.videoQuality.enableAdaptiveMode'), true),
    prejoin,
    startWithAudioMuted: startsMuted('config.startWithAudioMuted'),
    startWithVideoMuted: startsMuted('config.startWithVideoMuted') || audioOnly,
    startAudioMuted: threshold('config.startAudioMuted', LARGE_ROOM),
    startVideoMuted: threshold('config.startVideoMuted', Infinity),
    audioQuality: {
      stereo: flag(either('config.audioQuality.stereo')),
      bitrate: Math.round(number(either('config.audioQuality.opusMaxAverageBitrate'), 0, 6_000, 510_000)),
    },
    inviteUrl: string(config['inviteUrl'], ''),
    resolution: number(either('config.resolution'), 720, 90, 2160),
    subject: text(either('config.subject'), MAX_SUBJECT_LENGTH),
    localSubject: text(either('config.localSubject'), MAX_SUBJECT_LENGTH),
    title: text(either('config.callDisplayName'), MAX_SUBJECT_LENGTH),
    audioOnly,
    lastN: Math.floor(number(either('config.channelLastN'), Infinity, 1, Infinity)),
    spokenLanguage: flag(either('config.transcription.useAppLanguage'), true) ? '' : text(either('config.transcription.preferredLanguage'), 20) || 'en-US',
    features: readFeatures(either),
    recording: { file: flag(own('config.recordingService.enabled')), stream: flag(own('config.liveStreaming.enabled')) },
    dialIn: string(config['dialInConfCodeUrl'], '').endsWith('/api/v1/dial-in/pin'),
    // A page can outlive the restart that turns recordings on.
    hiddenDomain: string(config['hiddenDomain'], `recorder.${domain}`),
    tenant: string(config['tenant'], '') !== '',
    login: loginMethods(config['login'], folder),
  };
}
