/** The password of a room, which its owners read and set in the room's configuration (XEP-0045 10.2). */
import { configureIq, readField } from './forms';
import { NS } from './names';
import { child, x } from './xml';

const SECRET = 'muc#roomconfig_roomsecret';

export function configurationIq(room: string): Element {
  return x('iq', { xmlns: 'jabber:client', to: room, type: 'get' }, x('query', { xmlns: NS.mucOwner }));
}

/** @returns the password in the answer to configurationIq, '' when there is none */
export function readPassword(iq: Element): string {
  return readField(child(iq, 'query', NS.mucOwner), SECRET);
}

/** @param password '' for none */
export function passwordIq(room: string, password: string): Element {
  return configureIq(room, {
    [SECRET]: password,
    'muc#roomconfig_passwordprotectedroom': password === '' ? '0' : '1',
    'muc#roomconfig_whois': 'anyone',
  });
}
