/** The server's components: finds them, sends them requests and tells the user about refusals. */
import { signal } from '@preact/signals';
import { record } from '../diagnostics/log';
import { translate, type Texts } from '../errors/texts';
import { t } from '../settings/language';
import { infoIq, readComponents, type Component } from '../xmpp/discovery';
import { RequestError } from '../xmpp/iq';
import { readJsonMessage, type Json } from '../xmpp/json';
import { explainUnanswered } from '../notices/unanswered';
import { errorReason } from '../xmpp/reason';
import { attribute, x } from '../xmpp/xml';
import type { Context } from './context';

const TOPIC = 'refused';
const REFUSAL_TIME = 10_000;

export class Components {
  readonly #jids = signal<ReadonlyMap<Component, string>>(new Map());
  #domain = '';

  constructor(private readonly context: Pick<Context, 'link' | 'notices'>) {}

  /** Call this before the join, so that the answer precedes the components' first messages. */
  discover(domain = this.#domain): void {
    this.#domain = domain;
    this.context.link.request(infoIq(domain)).then(
      (iq) => (this.#jids.value = readComponents(iq)),
      () => undefined,
    );
  }

  has(component: Component): boolean {
    return this.#jids.value.has(component);
  }

  /** @returns '' for a component that the server lacks */
  jid(component: Component): string {
    return this.#jids.peek().get(component) ?? '';
  }

  /** Returns the content of a message, if it comes from the component that it names. */
  read(message: Element): { component: Component; notice: Json } | undefined {
    if (attribute(message, 'type') === 'error') return undefined;
    const notice = readJsonMessage(message);
    const component = notice['type'] as Component;
    const from = attribute(message, 'from');
    return this.#jids.peek().get(component) === from ? { component, notice } : undefined;
  }

  query(component: Component, payload: Element): Promise<Element> {
    return this.context.link.request(this.#iq(component, 'get', payload));
  }

  /** Like `command`, for a caller that explains refusals itself. */
  request(component: Component, payload: Element): Promise<Element> {
    return this.context.link.request(this.#iq(component, 'set', payload));
  }

  message(component: Component, payload: Element): Element {
    return x('message', { xmlns: 'jabber:client', to: this.#jids.peek().get(component) }, payload);
  }

  /** Like `attempt`, for a request to a component. */
  command(component: Component, payload: Element, limit = '', texts: Texts = {}): Promise<boolean> {
    return this.attempt(this.#iq(component, 'set', payload), limit, '', texts);
  }

  /**
   * Sends an IQ and shows a notice if it fails.
   * @param limit the message for a request that exceeds a limit
   * @param gone the message for a request about something that the node does not have
   * @param texts the messages for the node's error codes
   * @returns whether it succeeded
   */
  async attempt(iq: Element, limit = '', gone = '', texts: Texts = {}): Promise<boolean> {
    this.context.notices.dismiss(TOPIC);
    try {
      await this.context.link.request(iq);
      return true;
    } catch (error) {
      record('request-failed', error);
      const { condition, stanza } = error instanceof RequestError ? error : new RequestError('');
      return this.refuse(explainUnanswered(error) || translate(errorReason(stanza), texts) || explainRefusal(condition, limit, gone));
    }
  }

  refuse(text: string): false {
    this.context.notices.show({ topic: TOPIC, text, duration: REFUSAL_TIME });
    return false;
  }

  #iq(component: Component, type: 'get' | 'set', payload: Element): Element {
    return x('iq', { xmlns: 'jabber:client', to: this.#jids.peek().get(component), type }, payload);
  }
}

function explainRefusal(condition: string, limit: string, gone: string): string {
  if (condition === 'item-not-found' && gone !== '') return gone;
  if (condition === 'resource-constraint' && limit !== '') return limit;
  if (condition === 'forbidden') return t('Only moderators can do that.');
  if (condition === 'registration-required') return t('Log in to do that.');
  return t('That was not possible.');
}
