/**
 * The user's identity at the node: a guest, the subject of a link's token, or a user who has logged in with a password.
 * The node issues a session token for it, which is sent with every conference request and is also valid for later
 * meetings.
 */
import { signal } from '@preact/signals';
import { framed } from '../settings/trust';
import { t } from '../settings/language';
import { Api, isRefusal } from '../rooms/api';
import { forgetTraces } from '../rooms/traces';
import { base } from '../settings/basepath';
import type { Config } from '../settings/config';
import { remember, remembered } from '../settings/storage';
import { randomHex } from '../settings/random';
import { identityIn, isSessionToken, keepOwnLogin, keepToken, nameIn } from '../settings/token';
import { conferenceIq, logoutIq, readConferenceIq, type ConferenceResponse } from '../xmpp/conference';
import { logIn } from '../xmpp/login';
import type { Reason } from '../xmpp/reason';

export interface PersonHost {
  /** Sends an IQ on the meeting's stream. */
  request(iq: Element): Promise<Element>;
  /** The identity has changed, so the conference request must be repeated. */
  changed(): void;
  /** Whether a request would have to wait for the stream. */
  interrupted?(): boolean;
  /** The user has logged out. `changed` follows. */
  loggedOut?(): void;
  notify?(text: string): void;
}

const LOGOUT_TIMEOUT = 10_000;

export class Person {
  /** '' for a guest */
  readonly name = signal('');
  /** why the link's token was rejected, if it was */
  readonly refused = signal<Reason | undefined>(undefined);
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
    keepOwnLogin(token);
    this.name.value = nameIn(token || remembered('session'));
  }

  get token(): string {
    return this.#token;
  }

  /** The link's token takes precedence over an earlier login. */
  get session(): string {
    return this.#token === '' ? remembered('session') : '';
  }

  /** The credential for the node's HTTP API, '' for a guest. */
  get bearer(): string {
    return this.#token || this.session;
  }

  /** Whose seat is ours, see identityIn: our own, and that of the guest who has logged in. A site's frame may show another user than that guest. */
  get identities(): readonly string[] {
    const own = identityIn(this.bearer);
    return own === '' || (this.#token !== '' && framed()) ? [own] : [own, ''];
  }

  /** Builds the conference request for this identity. */
  request(session = this.session, room = this.room): Element {
    return conferenceIq(this.config.hosts.focus, room, this.#machine, session);
  }

  /**
   * Stores the identity that the node has confirmed.
   * @param sent the request's session. Only that is renewed, or a link's sender could log the browser in as themselves
   */
  known({ identity, session }: ConferenceResponse, sent = ''): void {
    if (this.#token === '') keepToken('');
    this.name.value = identity.slice(0, 80);
    if (session !== '' && sent !== '' && sent === this.session) remember('session', session);
  }

  /** Falls back to the previous identity after the node rejected the token. A reload tries the token once more. */
  refuse(why: Reason): void {
    this.#token = '';
    this.refused.value = why;
    this.name.value = nameIn(this.session);
  }

  /** Forgets a session token that is no longer valid. */
  forget(): void {
    remember('session', '');
    this.name.value = '';
  }

  /** Rejects with a RequestError, see explainLogin. */
  async logIn(name: string, password: string): Promise<void> {
    const { websocket, hosts } = this.config;
    const { session } = readConferenceIq(await logIn(websocket, hosts.domain, this.request(''), name, password));
    // The node does not allow switching directly from a token to a session.
    if (this.#token !== '') await this.#leave();
    remember('session', session);
    this.refused.value = undefined;
    this.name.value = nameIn(session);
    this.host.changed();
  }

  /** Forgets the login at once, and then ends its session at every node. */
  async logOut(): Promise<void> {
    const [bearer, session] = [this.bearer, remembered('session')];
    const sent = this.#leave();
    this.forget();
    forgetTraces();
    this.host.loggedOut?.();
    this.host.changed();
    // The stream knows nothing of an earlier login that the link's token has hidden.
    const hidden = identityIn(session) === identityIn(bearer) ? '' : session;
    const ended = await Promise.all([endSession(hidden), this.host.interrupted?.() || !(await sent) ? endSession(bearer) : true]);
    if (ended.includes(false)) this.host.notify?.(t('You are logged out in this browser, but the server could not end the session. Wherever else it is in use, it stays valid for up to a day.'));
  }

  /** @returns whether the node has confirmed it */
  #leave(): Promise<boolean> {
    const iq = logoutIq(this.config.hosts.focus, this.session);
    this.#drop();
    // A request outwaits an outage, and the logout has another way.
    const overdue = new Promise<boolean>((resolve) => setTimeout(resolve, LOGOUT_TIMEOUT, false));
    return Promise.race([this.host.request(iq).then(() => true, () => false), overdue]);
  }

  #drop(): void {
    this.#token = '';
    keepToken('');
  }
}

/** If this fails too, the session lasts until it expires, but this browser no longer has its token. */
async function endSession(token: string): Promise<boolean> {
  return !isSessionToken(token) || new Api(base(), token).logOut().then(() => true, (error) => isRefusal(error, 401));
}
