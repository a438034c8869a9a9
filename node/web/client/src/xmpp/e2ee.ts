/** The stanzas of end-to-end encryption. deploy/docs/develop/encryption-protocol.md describes them. */
import type { KeyPayload, Proof } from '../e2ee/encryption';
import { jsonMessage } from './json';
import { NS } from './names';
import { attribute, child, x } from './xml';

const VERSION = '1';
/** The id of every key message, by which a returned one is told from chat. */
export const KEY_MESSAGE_ID = 'atoll-e2ee';

const REFUSALS = ['required', 'mismatch', 'clear'] as const;
/** Why a room refuses a join: it has no secret, another than the room's, or one although the room has none. */
export type Refusal = (typeof REFUSALS)[number];

export function proofElement(check: string, { key, mac }: Proof): Element {
  return x('e2ee', { xmlns: NS.e2ee, v: VERSION, check, key, mac });
}

export function readProof(presence: Element): Proof | undefined {
  const element = child(presence, 'e2ee', NS.e2ee);
  return element && attribute(element, 'v') === VERSION ? { key: attribute(element, 'key'), mac: attribute(element, 'mac') } : undefined;
}

export function readRefusal(error: Element): Refusal | undefined {
  const element = child(error, 'encryption', NS.e2ee);
  return element && REFUSALS.find((reason) => reason === attribute(element, 'reason'));
}

/** It has no body, so the room's limits on private chat do not apply. */
export function keyMessage(room: string, nick: string, payload: KeyPayload): Element {
  return x('message', { xmlns: 'jabber:client', to: `${room}/${nick}`, type: 'chat', id: KEY_MESSAGE_ID }, jsonMessage({ ...payload }));
}
