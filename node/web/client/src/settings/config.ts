/**
 * What the node's /config.js says (window.config), with the part of it that a link may override in its hash.
 * Links never override where the page connects to.
 */
import { readBinding } from '../homing/binding';
import { failoverOrigins } from '../homing/nearest';
import { underBase } from './basepath';

export interface Config {
  hosts: { domain: string; muc: string; focus: string };
  /** XMPP over WebSocket (RFC 7395), without a query. */
  websocket: string;
  /** The XMPP WebSocket URLs of other nodes. */
  elsewhere: readonly string[];
  /** video codecs, the preferred first */
  codecs: readonly string[];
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
  subject: string;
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

function boolean(value: unknown, fallback: boolean): boolean {
  return typeof value === 'boolean' ? value : fallback;
}

function number(value: unknown, fallback: number, min: number, max: number): number {
  return typeof value === 'number' && value >= min && value <= max ? value : fallback;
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

/** Returns the WebSocket URLs of the cluster's domain, if the page came from a node's name, and of the nodes in config.js. */
function elsewhere(websocket: string, domain: string, location: Location | URL, config: Json): readonly string[] {
  const { pathname } = new URL(websocket);
  const origins = [...failoverOrigins(config['nearest'])];
  // The cluster's domain may resolve to a node outside a bound room's regions.
  if (readBinding(config) === null && location.hostname.endsWith(`.${domain}`)) origins.unshift(`${location.protocol}//${domain}${location.port === '' ? '' : `:${location.port}`}`);
  return origins.map((origin) => absolute(`${origin}${pathname}`, location));
}

/**
 * @param base window.config, whatever it is
 * @param hash the values of the link's hash, by their dotted name (see hashParameters)
 * @param location where the page was loaded from; gives the defaults
 * @param folder see baseOf
 */
export function readConfig(base: unknown, hash: ReadonlyMap<string, unknown>, location: Location | URL, folder = new URL('/', location.href)): Config {
  const config = object(base);
  const hosts = object(config['hosts']);
  const domain = string(hosts['domain'], location.hostname);
  const override = (name: string): unknown => hash.get(`config.${name}`) ?? config[name];
  // Any site can send its visitors to a link. Without the prejoin screen the user has not consented, so a link may mute but never unmute.
  const startsMuted = (name: string): boolean => {
    const own = boolean(config[name], false);
    const link = boolean(hash.get(`config.${name}`), own);
    return prejoin ? link : own || link || ownPrejoin;
  };
  const threshold = (name: string, fallback: number): number => (override(name) === false ? Infinity : number(override(name), fallback, 0, Infinity));
  const audio = (name: string): unknown => hash.get(`config.audioQuality.${name}`) ?? object(override('audioQuality'))[name];
  const websocket = absolute(underBase(folder, string(config['websocket'], 'xmpp-websocket')), location);
  const ownPrejoin = boolean(object(config['prejoinConfig'])['enabled'] ?? config['prejoinPageEnabled'], true);
  const prejoin = boolean(hash.get('config.prejoinConfig.enabled') ?? hash.get('config.prejoinPageEnabled'), ownPrejoin);
  return {
    hosts: {
      domain,
      muc: string(hosts['muc'], `conference.${domain}`),
      focus: string(hosts['focus'], `focus.${domain}`),
    },
    websocket,
    elsewhere: elsewhere(websocket, domain, location, config),
    codecs: codecs(
      hash.get('config.videoQuality.codecPreferenceOrder') ?? object(config['videoQuality'])['codecPreferenceOrder'],
    ),
    prejoin,
    startWithAudioMuted: startsMuted('startWithAudioMuted'),
    startWithVideoMuted: startsMuted('startWithVideoMuted'),
    startAudioMuted: threshold('startAudioMuted', LARGE_ROOM),
    startVideoMuted: threshold('startVideoMuted', Infinity),
    audioQuality: { stereo: boolean(audio('stereo'), false), bitrate: Math.round(number(audio('opusMaxAverageBitrate'), 0, 6_000, 510_000)) },
    inviteUrl: string(config['inviteUrl'], ''),
    resolution: number(override('resolution'), 720, 90, 2160),
    subject: string(override('subject'), ''),
    tenant: string(config['tenant'], '') !== '',
    login: loginMethods(config['login'], folder),
  };
}
