/** Changes to chat messages: edits (XEP-0308 and Jitsi's JSON), retractions (XEP-0424) and moderation (XEP-0425). */
import { jsonMessage, readJsonMessage, string } from './json';
import { chatMessage, MAX_RECEIVED_LENGTH } from './muc';
import { NS, resource } from './names';
import { attribute, child, text, x } from './xml';

export interface Correction {
  readonly kind: 'edit' | 'retract' | 'moderate';
  /** id of the message to change */
  readonly target: string;
  /** who sent the correction, '' for the room itself */
  readonly nick: string;
  readonly private: boolean;
  /** the new text of an edit */
  readonly body: string;
}

export function editMessage(room: string, id: string, target: string, body: string): Element {
  return chatMessage(room, id, body, x('replace', { xmlns: NS.correct, id: target }), jsonMessage({ type: 'editChat', messageId: target, message: body }));
}

export function retractMessage(room: string, id: string, target: string): Element {
  return chatMessage(room, id, 'This message was retracted.', x('retract', { xmlns: NS.retract, id: target }), x('fallback', { xmlns: NS.fallback, for: NS.retract }));
}

export function moderateMessage(room: string, id: string, target: string): Element {
  const moderated = x('moderated', { xmlns: NS.moderate }, x('retract', { xmlns: NS.retract }));
  return x('message', { xmlns: 'jabber:client', to: room, type: 'groupchat', id }, x('apply-to', { xmlns: NS.fasten, id: target }, moderated));
}

export function readCorrection(stanza: Element): Correction | undefined {
  const type = attribute(stanza, 'type');
  if (type !== 'groupchat' && type !== 'chat') return undefined;
  const common = { nick: resource(attribute(stanza, 'from')), private: type === 'chat', body: '' };
  const applyTo = child(stanza, 'apply-to', NS.fasten);
  if (applyTo && child(applyTo, 'moderated', NS.moderate)) return { ...common, kind: 'moderate', target: attribute(applyTo, 'id') };
  const retract = child(stanza, 'retract', NS.retract);
  if (retract) return { ...common, kind: 'retract', target: attribute(retract, 'id') };
  const replace = child(stanza, 'replace', NS.correct);
  if (replace) return { ...common, kind: 'edit', target: attribute(replace, 'id'), body: string(text(child(stanza, 'body')), MAX_RECEIVED_LENGTH) };
  const json = readJsonMessage(stanza);
  return json['type'] === 'editChat' ? { ...common, kind: 'edit', target: string(json['messageId']), body: string(json['message'], MAX_RECEIVED_LENGTH) } : undefined;
}
