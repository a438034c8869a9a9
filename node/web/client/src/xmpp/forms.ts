/** Data forms (XEP-0004), in which a room reports and accepts its configuration. */
import { NS } from './names';
import { attribute, child, children, text, x } from './xml';

const ROOM_CONFIG = 'http://jabber.org/protocol/muc#roomconfig';

/** Returns a field's value in the form that the query contains, '' if there is none. */
export function readField(query: Element | undefined, name: string): string {
  const fields = query ? children(query, 'x', NS.data).flatMap((form) => children(form, 'field')) : [];
  const field = fields.find((one) => attribute(one, 'var') === name);
  return text(field && child(field, 'value'));
}

/** Changes these fields of a room's configuration and keeps the others. */
export function configureIq(room: string, values: Readonly<Record<string, string>>): Element {
  const fields = Object.entries({ FORM_TYPE: ROOM_CONFIG, ...values }).map(([name, value]) => x('field', { xmlns: NS.data, var: name }, x('value', { xmlns: NS.data }, value)));
  return x('iq', { xmlns: 'jabber:client', to: room, type: 'set' }, x('query', { xmlns: NS.mucOwner }, x('x', { xmlns: NS.data, type: 'submit' }, ...fields)));
}
