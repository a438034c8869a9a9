/** The language that the user listens to, the volume of the floor, and the requests of hosts and interpreters. */
import { computed, effect, signal, untracked, type Signal } from '@preact/signals';
import { DECISION_TIME } from '../notices/notices';
import { explainUnanswered } from '../notices/unanswered';
import { t } from '../settings/language';
import { languageName } from '../settings/languagenames';
import { remember, remembered } from '../settings/storage';
import { RequestError } from '../xmpp/iq';
import { x } from '../xmpp/xml';
import type { Components } from './components';
import type { Context } from './context';

const NAMESPACE = 'urn:atoll:interpretation';
const MAX_INTERPRETERS = 32;
const LOWERED_VOLUME = 0.2;
const TOPIC = 'interpretation';

export class Listening {
  /** the languages that have interpreters, whether present or not */
  readonly offered = computed(() => [
    ...new Set(this.context.state.interpreters.value.map(({ language }) => language)),
  ]);
  readonly #wanted = signal(remembered('interpretation'));
  /** '' for the floor alone */
  readonly language = computed(() => (this.offered.value.includes(this.#wanted.value) ? this.#wanted.value : ''));
  readonly muteFloor = signal(remembered('muteFloor') !== '');
  /** our own assignment */
  readonly own = computed(() => {
    const { interpreters, person } = this.context.state;
    return interpreters.value.find((interpreter) => interpreter.person === person.value);
  });
  /** the others who are on our language's channel */
  readonly #voices = computed(() => {
    const { participants, channels } = this.context.state;
    return participants.value.filter(({ id }) => channels.value.get(id) === this.language.value);
  });
  /** Somebody can be heard in our language. Otherwise the floor is at its full volume. */
  readonly interpreted = computed(() => {
    const { lost, unreadable } = this.context.state;
    return this.#voices.value.some(
      ({ id, audioMuted }) => !audioMuted && !lost.value.has(id) && !unreadable.value.has(id),
    );
  });
  /** what the user has been told */
  #told = { role: '', offered: false, language: '' };

  /** @param open whether the dialog is open */
  constructor(
    private readonly context: Pick<Context, 'state' | 'notices' | 'local'>,
    private readonly components: Components,
    private readonly open: Signal<boolean>,
  ) {
    const { state, local } = context;
    this.muteFloor.subscribe((on) => remember('muteFloor', on ? 'on' : ''));
    local.speaker.volumeOf.value = (endpoint) => this.#volumeOf(endpoint);
    effect(() => {
      const sources = this.#voices.value.map(({ id }) => `${id}-a0`);
      if (sources.join() !== (state.namedAudio.peek() ?? []).join()) state.namedAudio.value = sources;
    });
    effect(() => {
      const now = {
        role: this.own.value?.language ?? '',
        offered: this.offered.value.length > 0,
        language: this.language.value,
      };
      if (state.inside.value) untracked(() => this.#tell(now));
    });
  }

  /** @param language '' for the floor alone */
  choose(language: string): void {
    this.#wanted.value = language;
    remember('interpretation', language);
  }

  /** @returns why the node has refused, '' if it has not */
  assign(person: string, language: string): Promise<string> {
    const request = x('assign', { xmlns: NAMESPACE, id: person, language });
    return this.components.request('interpretation', request).then(() => '', explainRefusal);
  }

  unassign(person: string): Promise<boolean> {
    return this.components.command('interpretation', x('unassign', { xmlns: NAMESPACE, id: person }));
  }

  takeFloor(on: boolean): Promise<boolean> {
    return this.components.command('interpretation', x('floor', { xmlns: NAMESPACE, on: String(on) }));
  }

  /** We have left the room, which ends no assignment. */
  reset(): void {
    this.#told = { role: '', offered: false, language: '' };
    this.context.notices.dismiss(TOPIC);
  }

  #volumeOf(endpoint: string): number {
    const channel = this.context.state.channels.value.get(endpoint);
    if (channel !== undefined) return channel === this.language.value ? 1 : 0;
    if (!this.interpreted.value) return 1;
    return this.muteFloor.value ? 0 : LOWERED_VOLUME;
  }

  #tell(now: { role: string; offered: boolean; language: string }): void {
    const { notices, local } = this.context;
    const before = this.#told;
    if (now.role === before.role && now.offered === before.offered && now.language === before.language) return;
    this.#told = now;
    const show = (text: string, more = {}): void =>
      notices.show({ topic: TOPIC, text, duration: DECISION_TIME, ...more });
    if (now.role !== '' && now.role !== before.role) {
      const language = languageName(now.role);
      show(t('You are an interpreter. Only those who choose this language hear you: {language}', { language }));
    } else if (now.role === '' && before.role !== '') {
      // They may be in the middle of a sentence, which everybody would hear now.
      local.turn('audio', false);
      show(t('You are no longer an interpreter. Your microphone is off.'));
    } else if (before.language !== '' && now.language === '' && this.#wanted.peek() !== '') {
      show(t('Your language is no longer interpreted.'));
    } else if (now.offered && !before.offered && now.language === '' && !this.open.peek()) {
      const action = { label: t('Choose a language'), run: () => (this.open.value = true) };
      show(t('Interpretation is available.'), { action });
    } else if (now.role === '' && (!now.offered || now.language !== '')) {
      notices.dismiss(TOPIC);
    }
  }
}

function explainRefusal(error: unknown): string {
  const condition = error instanceof RequestError ? error.condition : '';
  if (condition === 'resource-constraint')
    return t('A meeting can have at most {max} interpreters.', { max: MAX_INTERPRETERS });
  if (condition === 'not-allowed') return t('This participant cannot interpret until their server has been upgraded.');
  return explainUnanswered(error) || t('That was not possible.');
}
