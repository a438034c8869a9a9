/** The user's login outside a meeting. It is the one that meetings use: a link's token, or else the remembered session. */
import { batch, signal, type Signal } from '@preact/signals';
import { t } from '../settings/language';
import { remember, remembered } from '../settings/storage';
import { isSessionToken, keepToken, nameIn } from '../settings/token';
import { isRefusal, type Api } from './api';
import type { User } from './model';
import { forgetTraces } from './traces';

export class Account {
  /** with the user's credential; replaced when that changes */
  readonly api: Signal<Api>;
  /** null for a guest */
  readonly user = signal<User | null>(null);
  /** what the user must know about the last login or logout */
  readonly problem = signal('');

  /**
   * @param token of the link, '' for none
   * @param begunHere the token ends a login that this browser has begun. Any other link's stays in the tab, or its sender could log the browser in as themselves
   */
  constructor(
    private readonly guest: Api,
    private token: string,
    private readonly begunHere = false,
  ) {
    this.api = signal(guest);
    this.#become(token || remembered('session'));
  }

  /** Asks the node who the user is. A login is only dropped if the node refuses it. */
  async check(): Promise<void> {
    const api = this.api.peek();
    if (api.bearer === '') return;
    try {
      const user = await api.user();
      if (api !== this.api.peek()) return;
      this.user.value = user;
      if (this.begunHere && isSessionToken(this.token)) this.#keep(this.token);
    } catch (error) {
      if (api !== this.api.peek() || !isRefusal(error, 401)) return;
      this.problem.value = this.token === '' ? t('Your login has ended. Log in again.') : t('The login in this link is not valid.');
      this.#keep(this.token === '' ? '' : remembered('session'));
      this.#become(remembered('session'));
      await this.check();
    }
  }

  /** Takes over a login or logout of another tab. */
  async follow(): Promise<void> {
    if (this.token !== '' || remembered('session') === this.api.peek().bearer) return;
    this.#become(remembered('session'));
    await this.check();
  }

  /** Rejects with an ApiError. */
  async logIn(name: string, password: string): Promise<void> {
    const { token, user } = await this.guest.logIn(name, password);
    this.problem.value = '';
    this.#keep(token);
    this.#become(token, user);
  }

  /** The browser forgets the login at once, whatever the node answers. */
  async logOut(): Promise<void> {
    const sessions = [...new Set([this.api.peek().bearer, remembered('session')])].filter(isSessionToken);
    this.problem.value = '';
    this.#keep('');
    forgetTraces();
    this.#become('');
    const ended = await Promise.all(sessions.map((session) => this.guest.as(session).logOut().then(() => true, (error) => isRefusal(error, 401))));
    if (ended.includes(false)) this.problem.value = t('You are logged out in this browser, but the server could not end the session. Wherever else it is in use, it stays valid for up to a day.');
  }

  /** Rejects with an ApiError, and then keeps the login for another try. */
  async logOutEverywhere(): Promise<void> {
    const api = this.api.peek();
    await api.logOutEverywhere();
    if (remembered('session') === api.bearer) remember('session', '');
    this.#become('');
    await this.logOut();
  }

  /** Rejects with an ApiError. A link's login still stays in the tab. */
  async changePassword(password: string, next: string): Promise<void> {
    const session = await this.api.peek().changePassword(password, next);
    if (this.token === '') {
      this.#keep(session);
    } else {
      this.token = session;
      keepToken(session);
    }
    this.#become(session, this.user.peek());
  }

  #keep(session: string): void {
    this.token = '';
    keepToken('');
    remember('session', session);
  }

  #become(bearer: string, user: User | null = bearer === '' ? null : { name: nameIn(bearer), handle: '' }): void {
    batch(() => {
      this.api.value = this.guest.as(bearer);
      this.user.value = user;
    });
  }
}
