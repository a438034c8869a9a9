/**
 * Who one is to the node: a guest, whoever a link's token is for, or whoever has logged in with a name and a password. Of that the node makes a session,
 * which is said with every conference request and counts for later meetings too.
 */
import { signal } from '@preact/signals';
import type { Config } from '../settings/config';
import { t } from '../settings/language';
import { remember, remembered } from '../settings/storage';
import { randomHex } from '../settings/random';
import { keepToken, nameIn } from '../settings/token';
import { conferenceIq, logoutIq, readConferenceIq, type ConferenceResponse } from '../xmpp/conference';
import { errorText, type RequestError } from '../xmpp/iq';
import { logIn } from '../xmpp/login';

export interface PersonHost {
  /** by the stream of the meeting */
  request(iq: Element): Promise<Element>;
  /** The conference is to be requested anew. */
  changed(): void;
}

export class Person {
  /** '' for a guest */
  readonly name = signal('');
  /** why the token of the link does not count, '' when nobody has said so */
  readonly refused = signal('');
  #token: string;
  readonly #machine = randomHex(16);

  constructor(
    private readonly config: Config,
    /** JID */
    private readonly room: string,
    token: string,
    private readonly host: PersonHost,
  ) {
    this.#token = token;
    this.name.value = nameIn(token || remembered('session'));
  }

  get token(): string {
    return this.#token;
  }

  /** What a token says counts more than who logged in before. */
  get session(): string {
    return this.#token === '' ? remembered('session') : '';
  }

  /** The conference request: who comes, and wants into the room. */
  request(session = this.session): Element {
    return conferenceIq(this.config.hosts.focus, this.room, this.#machine, session);
  }

  /** The node says who one is. */
  known({ identity, session }: ConferenceResponse): void {
    if (this.#token === '') keepToken('');
    this.name.value = identity.slice(0, 80);
    if (session !== '') remember('session', session);
  }

  /** The node does not take the token: one goes on as before it came. It is tried once more when the page is loaded anew. */
  refuse(why: string): void {
    this.#token = '';
    this.refused.value = why;
    this.name.value = nameIn(this.session);
  }

  /** The session does not count any more. */
  forget(): void {
    remember('session', '');
    this.name.value = '';
  }

  /** Rejects with a RequestError, see explainLogin. */
  async logIn(name: string, password: string): Promise<void> {
    const { websocket, hosts } = this.config;
    const { session } = readConferenceIq(await logIn(websocket, hosts.domain, this.request(''), name, password));
    // The node lets nobody change from a token to a session.
    if (this.#token !== '') await this.#leave();
    remember('session', session);
    this.refused.value = '';
    this.name.value = nameIn(session);
    this.host.changed();
  }

  async logOut(): Promise<void> {
    await this.#leave();
    this.forget();
    this.host.changed();
  }

  async #leave(): Promise<void> {
    const iq = logoutIq(this.config.hosts.focus, this.session);
    this.#drop();
    await this.host.request(iq).catch(() => undefined);
  }

  #drop(): void {
    this.#token = '';
    keepToken('');
  }
}

/** Why a log-in failed, in words. */
export function explainLogin({ condition, stanza }: RequestError): string {
  const serverText = errorText(stanza);
  switch (condition) {
    case 'not-authorized':
      return t('The username or password is incorrect.');
    case 'temporary-auth-failure': {
      const [, seconds] = /(\d+) seconds/.exec(serverText) ?? [];
      return seconds === undefined ? t('Too many attempts. Try again later.') : t('Too many attempts. Try again in {seconds} seconds.', { seconds });
    }
    case 'encryption-required':
      return t('Logging in with a password requires HTTPS.');
    case 'closed':
    case 'timeout':
      return t('The server is not responding. Try again.');
  }
  return `${t('That was not possible.')} (${serverText || condition})`;
}
