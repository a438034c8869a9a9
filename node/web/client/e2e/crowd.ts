/** Participants without media, which fill a room. */
import { onTestFinished } from 'vitest';
import { WebSocket } from 'ws';

const OPEN = '<open xmlns="urn:ietf:params:xml:ns:xmpp-framing" to="localhost" version="1.0"/>';
const AUTH = '<auth xmlns="urn:ietf:params:xml:ns:xmpp-sasl" mechanism="ANONYMOUS"/>';
const BIND = '<iq xmlns="jabber:client" type="set" id="b"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"/></iq>';

/** Joins a room, which is given by its JID, until the test ends. @returns the room's answer */
export async function joinSilently(origin: string, room: string): Promise<string> {
  const socket = new WebSocket(`${origin.replace('http', 'ws')}/xmpp-websocket`, 'xmpp');
  onTestFinished(() => socket.terminate());
  const ask = (request: string, answer: RegExp): Promise<RegExpExecArray> =>
    new Promise((resolve) => {
      socket.on('message', (data: Buffer) => {
        const match = answer.exec(data.toString());
        if (!match) return;
        socket.removeAllListeners('message');
        resolve(match);
      });
      socket.send(request);
    });
  await new Promise((resolve, reject) => socket.on('open', resolve).on('error', reject));
  await ask(OPEN, /features/);
  await ask(AUTH, /success/);
  await ask(OPEN, /features/);
  const [, nick] = await ask(BIND, /<jid[^>]*>(\w{8})/);
  const muc = '<x xmlns="http://jabber.org/protocol/muc"/>';
  const join = `<presence xmlns="jabber:client" to="${room}/${nick}">${muc}</presence>`;
  return (await ask(join, /code="110"|<error/)).input;
}
