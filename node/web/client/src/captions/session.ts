/** The captions of a meeting: what has been said, who types, who asks for captions, and whose speech has none. */
import { computed, effect, signal, untracked, type ReadonlySignal } from '@preact/signals';
import { DECISION_TIME, type Notices } from '../notices/notices';
import { t } from '../settings/language';
import { nameOrDefault } from '../state/names';
import type { State } from '../state/state';
import { amount, label, list, record, string, type Json } from '../xmpp/json';
import { CaptionLog, type Caption } from './log';
import { SEAL_CONTEXT, Typist, type TypistHost } from './typist';

export interface SessionHost extends TypistHost {
  readonly state: State;
  readonly notices: Notices;
  readonly encryption?:
    | (TypistHost['encryption'] & {
        open(from: string, data: string, isPrivate: boolean, context: string): Promise<string | undefined>;
      })
    | undefined;
}

/** What the node's component has said. */
interface Room {
  readonly status: ReadonlySignal<Json>;
  readonly automatic: ReadonlySignal<boolean>;
  readonly running: ReadonlySignal<boolean>;
  readonly language: ReadonlySignal<string>;
}

/** A notice names this many people. */
const MAX_NAMED = 3;
/** After this long without typed text, a typist or a captioner's URL counts as unused. */
export const TYPING_PAUSE = 300_000;

export class CaptionSession {
  readonly log = new CaptionLog();
  readonly typist: Typist;
  /** endpoint ids */
  readonly typists = computed(() => list(this.room.status.value['typists']).map((id) => string(id)));
  readonly appointed = computed(() => this.typists.value.includes(this.host.state.endpoint.value));
  readonly #typedLately = signal(false);
  #pause: ReturnType<typeof setTimeout> | undefined;
  /** whether speech gets captions now, so that nobody needs to ask */
  readonly served = computed(() => this.room.automatic.value || (this.room.running.value && this.#typedLately.value));
  /** whether captions are to be expected. A captioner's URL may be made long before anybody uses it */
  readonly live = computed(() => this.served.value || this.typists.value.length > 0);
  /** those who ask for captions while there are none */
  readonly askers = computed(() =>
    this.served.value ? [] : this.host.state.participants.value.filter((other) => other.asksForCaptions),
  );
  /** the people whose request the user has been told of */
  readonly #told = new Set<string>();

  constructor(
    private readonly host: SessionHost,
    private readonly room: Room,
  ) {
    this.typist = new Typist(host, room.language);
    this.appointed.subscribe((appointed) => {
      if (appointed) this.#offerPanel('typist', t('You have been appointed to type captions.'), Infinity);
      else host.notices.dismiss('typist');
    });
    effect(() => this.#announceAskers());
  }

  /** Takes a message from `transcriber`. */
  take(payload: unknown): void {
    const message = record(payload);
    if (message['type'] === 'caption-refused') this.typist.refused(string(message['id']), string(message['reason']));
    if (message['type'] !== 'transcription-result') return;
    const { encryption } = this.host;
    // In an encrypted meeting, a text in clear is the node's own.
    if ((message['sealed'] === true) !== (encryption !== undefined)) return;
    const caption = this.#read(message);
    if (caption.typed) this.#noteTyping();
    if (!encryption) {
      this.log.add(caption);
      return;
    }
    void encryption
      .open(caption.from, caption.text, false, SEAL_CONTEXT)
      .then((text) => text !== undefined && this.log.add({ ...caption, text, typed: true, gap: false }));
  }

  ask(asking: boolean): void {
    this.host.state.asksForCaptions.value = asking;
  }

  showPanel(open: boolean): void {
    this.host.state.panel.value = open ? 'captions' : '';
  }

  /** Returns a sentence for each reason why somebody's speech is not captioned. */
  omissions(): string[] {
    return list(this.room.status.value['omissions']).map((omission) => {
      const { reason, who, more } = record(omission);
      const named = list(who).map((one) => nameOrDefault(label(record(one)['name']), string(record(one)['id'])));
      return explainOmission(reason, listNames(named, amount(more)));
    });
  }

  describeAskers(): string {
    const names = this.askers.value.map(({ id, name }) => nameOrDefault(name, id));
    if (names.length === 0) return '';
    return t('Asking for captions: {names}.', {
      names: listNames(names.slice(0, MAX_NAMED), names.length - MAX_NAMED),
    });
  }

  #noteTyping(): void {
    this.#typedLately.value = true;
    clearTimeout(this.#pause);
    this.#pause = setTimeout(() => (this.#typedLately.value = false), TYPING_PAUSE);
  }

  #read(result: Json): Caption {
    const participant = record(result['participant']);
    const from = string(participant['id']);
    const { name, mark } = this.host.state.named(from);
    const time = new Date(amount(result['timestamp']) || NaN);
    return {
      id: string(result['message_id']),
      from,
      name: name || label(participant['name']),
      mark,
      language: string(result['language']),
      text: string(record(list(result['transcript'])[0])['text'], Infinity),
      interim: result['is_interim'] === true,
      typed: result['typed'] === true,
      gap: result['gap'] === true,
      time: Number.isNaN(time.getTime()) ? new Date() : time,
    };
  }

  /** Nobody can raise the notice again by withdrawing a request and repeating it. */
  #announceAskers(): void {
    const { state, notices } = this.host;
    if (this.served.value) this.#told.clear();
    const people = state.moderator.value ? this.askers.value.map(({ id, person }) => person || id) : [];
    const isNews = people.some((person) => !this.#told.has(person));
    for (const person of people) this.#told.add(person);
    untracked(() => {
      if (people.length === 0) notices.dismiss('captions-asked');
      else if (isNews) this.#offerPanel('captions-asked', this.describeAskers());
    });
  }

  #offerPanel(topic: string, text: string, duration = DECISION_TIME): void {
    const action = { label: t('Captions'), run: () => this.showPanel(true) };
    this.host.notices.show({ topic, text, action, duration });
  }
}

function listNames(names: readonly string[], more: number): string {
  return [...names, ...(more > 0 ? [t('{count} more', { count: more })] : [])].join(', ');
}

function explainOmission(reason: unknown, names: string): string {
  switch (reason) {
    case 'server-failing':
      return t('The speech server is failing. No captions for {names}.', { names });
    case 'no-server':
      return t('No captions for {names}: their server has no speech recognition.', { names });
    case 'old-page':
      return t('No captions for {names}: they need to reload the page.', { names });
    case 'encryption':
      return t('No captions for {names}: their audio is encrypted.', { names });
    default:
      return t('No captions for {names}.', { names });
  }
}
