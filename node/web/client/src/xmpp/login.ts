/**
 * Logs in with a username and password on a separate stream. The response to its conference request has a session
 * token, which then authenticates the meeting's stream. The password is sent with SASL PLAIN (RFC 4616), and only if
 * the node offers that, which it does only where nobody can eavesdrop.
 */
import { RequestError } from './iq';
import { NS } from './names';
import { attribute, child, children, errorCondition, parse, serialize, text, x } from './xml';

const TIMEOUT = 15_000;
const REQUEST = 'login';

/**
 * @param url of the socket
 * @param request the conference request
 * @returns its answer; rejects with RequestError, whose condition is that of SASL, of the request, or a word of ours
 */
export function logIn(url: string, domain: string, request: Element, name: string, password: string): Promise<Element> {
  return new Promise((resolve, reject) => {
    const socket = new WebSocket(url, 'xmpp');
    const write = (...elements: Element[]): void => elements.forEach((element) => socket.send(serialize(element)));
    const open = x('open', { xmlns: NS.framing, to: domain, version: '1.0' });
    const end = (): void => {
      clearTimeout(timer);
      socket.onclose = socket.onmessage = null;
      if (socket.readyState === WebSocket.OPEN) write(x('close', { xmlns: NS.framing }));
      socket.close();
    };
    const fail = (condition: string, stanza?: Element): void => {
      end();
      reject(new RequestError(condition, stanza));
    };
    const timer = setTimeout(() => fail('timeout'), TIMEOUT);
    socket.onclose = () => fail('closed');
    socket.onopen = () => write(open);
    socket.onmessage = ({ data }) => {
      const element = parse(String(data));
      switch (element?.nodeName) {
        case 'stream:features': {
          const offered = child(element, 'mechanisms', NS.sasl);
          if (!offered) return; // the features after authentication
          if (children(offered, 'mechanism').some((mechanism) => text(mechanism) === 'PLAIN')) write(x('auth', { xmlns: NS.sasl, mechanism: 'PLAIN' }, plain(name, password)));
          else fail('encryption-required');
          return;
        }
        case 'success':
          request.setAttribute('id', REQUEST);
          write(open, x('iq', { xmlns: 'jabber:client', id: 'bind', type: 'set' }, x('bind', { xmlns: NS.bind })), request);
          return;
        case 'iq':
          if (attribute(element, 'type') === 'error') fail(errorCondition(element), element);
          else if (attribute(element, 'id') === REQUEST) {
            end();
            resolve(element);
          }
          return;
        case 'failure':
        case 'stream:error':
          fail(errorCondition(element), element);
          return;
      }
    };
  });
}

function plain(name: string, password: string): string {
  return btoa(String.fromCharCode(...new TextEncoder().encode(`\0${name}\0${password}`)));
}
