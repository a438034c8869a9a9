/**
 * Tells the user that their speech is captioned, which must not wait for any code to load. The rest is in src/captions.
 * `go doc ./node/caption` has the protocol.
 */
import { computed, effect, signal, untracked } from '@preact/signals';
import type { CaptionSession } from '../captions/session';
import { CAPTIONS } from '../errors/captions';
import { chunk } from '../loading/chunks';
import { DECISION_TIME } from '../notices/notices';
import { currentLanguage, t } from '../settings/language';
import { endonym } from '../settings/locale';
import { remember, remembered } from '../settings/storage';
import { list, string, type Json } from '../xmpp/json';
import { NS } from '../xmpp/names';
import { x } from '../xmpp/xml';
import type { Components } from './components';
import type { Context } from './context';
import type { Module } from './module';

export type CaptionAction = 'start' | 'stop' | 'appoint' | 'dismiss' | 'create-key' | 'replace-key' | 'revoke-key';

const code = chunk(() => import('../captions/session'));

/** The most messages that wait for the code. */
const MAX_EARLY = 200;

export class Captions implements Module {
  readonly component = 'captions';
  readonly status = signal<Json>({});
  /** whether speech goes to a speech server */
  readonly automatic = computed(() => this.status.value['on'] === true);
  /** whether there are automatic captions, a typist or a captioner's URL */
  readonly running = computed(() => {
    const { on, typists, captioner } = this.status.value;
    return on === true || captioner === true || list(typists).length > 0;
  });
  /** '' while the user has not chosen one */
  readonly #chosenLanguage = signal(remembered('spokenLanguage'));
  readonly language = computed(
    () => this.#chosenLanguage.value || this.context.config.spokenLanguage || currentLanguage().language,
  );
  /** undefined until its code has been loaded */
  readonly session = signal<CaptionSession | undefined>(undefined);
  #early: unknown[] = [];

  constructor(
    private readonly context: Context,
    private readonly components: Components,
  ) {
    effect(() => {
      // Everybody can read the language, so it is not told where nothing needs it.
      if (this.status.value['available'] === true) context.state.spokenLanguage.value = this.language.value;
    });
    effect(() => {
      if (!components.has('captions')) this.status.value = {};
    });
    effect(() => {
      const loaded = code.loaded.value;
      if (loaded) untracked(() => this.#begin(new loaded.CaptionSession(context, this)));
      else if (this.running.value) code.load().catch(() => undefined);
    });
  }

  handleNotice(notice: Json): void {
    const { state, notices, alerts } = this.context;
    const was = this.automatic.peek();
    this.status.value = notice;
    if (was === this.automatic.peek()) return;
    alerts.sound('recording');
    if (was) {
      notices.show({ topic: 'captions', text: t('Automatic captions have stopped.') });
      return;
    }
    const name = state.inside.peek() ? state.name(string(notice['by'])) : '';
    const text = [
      name === '' ? t('Automatic captions are on.') : t('{name} started automatic captions.', { name }),
      t('What you say goes to a speech server, which expects {language}.', { language: endonym(this.language.peek()) }),
    ].join(' ');
    const action = { label: t('Captions'), run: () => (state.panel.value = 'captions') };
    const offered = state.features.peek().closedcaptions;
    notices.show({ topic: 'captions', text, duration: DECISION_TIME, ...(offered && { action }) });
  }

  /** Takes a message from `transcriber` on the bridge channel. */
  take(payload: unknown): void {
    const session = this.session.peek();
    if (session) session.take(payload);
    else this.#early = [...this.#early, payload].slice(-MAX_EARLY);
  }

  chooseLanguage(tag: string): void {
    this.#chosenLanguage.value = tag;
    remember('spokenLanguage', tag);
  }

  /** @param id endpoint id of a typist @returns whether the node has accepted it */
  request(action: CaptionAction, id?: string): Promise<boolean> {
    const language = action === 'start' ? this.language.peek() : undefined;
    return this.components.command(
      'captions',
      x('captions', { xmlns: NS.captions, action, id, language }),
      '',
      CAPTIONS,
    );
  }

  reset(): void {
    this.status.value = {};
    this.session.peek()?.log.clearLines();
  }

  #begin(session: CaptionSession): void {
    this.session.value = session;
    for (const payload of this.#early.splice(0)) session.take(payload);
  }
}
