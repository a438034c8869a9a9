/** The options of JitsiMeetExternalAPI, and the link that they give the frame. */
import { splitSecret } from '../../settings/address';
import { ID_PARAMETER } from '../protocol';

export interface Options {
  roomName?: string;
  width?: number | string;
  height?: number | string;
  parentNode?: Node | null;
  configOverwrite?: object;
  interfaceConfigOverwrite?: object;
  userInfo?: object;
  devices?: object;
  jwt?: string;
  lang?: string;
  noSSL?: boolean;
  sandbox?: string;
  onload?(): void;
}

/** Takes one object, or the positional arguments of old versions, with or without noSSL. */
export function readOptions(args: readonly unknown[]): Options {
  if (typeof args[0] === 'object' && args[0] !== null) return args[0];
  const names = ['roomName', 'width', 'height', 'parentNode', 'configOverwrite', 'interfaceConfigOverwrite', ...(typeof args[6] === 'boolean' ? ['noSSL'] : []), 'jwt', 'onload'];
  return Object.fromEntries(names.map((name, index) => [name, args[index] ?? undefined]));
}

/**
 * @param domain a host, perhaps with a path
 * @param script the URL of this script; a node that serves it without TLS serves meetings so too
 */
export function frameURL(domain: string, options: Options, id: number, script: string): URL {
  const host = domain.replace(/^https?:\/\//, '');
  const plain = options.noSSL || domain.startsWith('http://') || script.startsWith(`http://${host.split('/')[0]}/`);
  const url = new URL(`${plain ? 'http' : 'https'}://${host}`);
  const [room, fragment] = splitSecret(String(options.roomName ?? ''));
  // Jitsi's script does not encode the name either, and both must lead to the same room.
  url.pathname = `${url.pathname}/${room}`.replace(/\/+/g, '/');
  if (options.lang) url.searchParams.set('lang', options.lang);
  const sections = { config: options.configOverwrite, interfaceConfig: options.interfaceConfigOverwrite, devices: options.devices, userInfo: options.userInfo };
  const values = Object.entries(sections).flatMap(([prefix, section]) => Object.entries(section ?? {}).map(([key, value]): [string, unknown] => [`${prefix}.${key}`, value]));
  url.hash = [[ID_PARAMETER, id] as const, ['jwt', options.jwt || undefined] as const, ...values]
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(JSON.stringify(value))}`)
    .concat(fragment.slice(1) || [])
    .join('&');
  return url;
}
