/** Audio and video moderation. It turns off and locks what we may not send. Turning it on again is left to the user. */
import { batch, computed, effect, signal, untracked } from '@preact/signals';
import { DECISION_TIME } from '../notices/notices';
import { t } from '../settings/language';
import { approveRequest, enableRequest, MEDIA_TYPES, readAvNotice, type Approved, type MediaType } from '../xmpp/avmoderation';
import type { Json } from '../xmpp/json';
import type { Components } from './components';
import type { Context } from './context';
import type { Module } from './module';

const NOBODY: Approved = { audio: [], video: [], desktop: [] };
const LOCKED = 'locked';
const LOCKED_TIME = 10_000;

export class AvModeration implements Module {
  readonly component = 'av_moderation';
  readonly moderated = signal<readonly MediaType[]>([]);
  /** known to moderators only */
  readonly approved = signal(NOBODY);
  /** what we have been approved for */
  readonly #granted = signal<readonly MediaType[]>([]);

  constructor(
    private readonly context: Pick<Context, 'state' | 'notices' | 'local' | 'self'>,
    private readonly components: Components,
  ) {
    const { state, local } = context;
    const interpreting = computed(() => state.channels.value.has(state.endpoint.value));
    local.locks.onRefused = (type) => this.#explain(type);
    effect(() => {
      const isFree = (type: MediaType): boolean => this.#granted.value.includes(type) || (type === 'audio' && interpreting.value);
      const locked = state.moderator.value ? [] : this.moderated.value.filter((type) => !isFree(type));
      untracked(() => this.#lock(locked));
    });
    for (const type of MEDIA_TYPES) {
      effect(() => {
        if (local.isOn(type) || local.locks.has(type)) context.notices.dismiss(`allowed-${type}`);
      });
    }
  }

  handleNotice(json: Json): void {
    const notice = readAvNotice(json);
    if (!notice) return;
    if (notice.kind === 'lists') {
      this.approved.value = notice.approved;
      return;
    }
    const { type, on } = notice;
    const { locks } = this.context.local;
    const [wasLocked, moderated] = [locks.has(type), this.moderated.value.includes(type)];
    if (notice.kind === 'enabled' && on !== moderated) this.#switch(type, on);
    if (notice.kind === 'approved' && moderated) this.#granted.value = toggled(this.#granted.value, type, on);
    if (wasLocked && !locks.has(type)) this.#offer(type, explainAllowed(type));
    if (notice.kind === 'approved' && on && !moderated) this.#offer(type, explainAsked(type));
  }

  reset(): void {
    batch(() => {
      this.moderated.value = [];
      this.approved.value = NOBODY;
      this.#granted.value = [];
    });
    for (const type of MEDIA_TYPES) this.context.notices.dismiss(`allowed-${type}`);
  }

  enable(type: MediaType, on: boolean): Promise<boolean> {
    return this.components.command('av_moderation', enableRequest(type, on));
  }

  /** While the type is not moderated, an approval asks the participant to turn it on. */
  approve(endpoint: string, type: MediaType, on: boolean): void {
    void this.components.command('av_moderation', approveRequest(type, `${this.context.state.room.peek()}/${endpoint}`, on));
  }

  isApproved(endpoint: string, type: MediaType): boolean {
    return this.moderated.value.includes(type) && this.approved.value[type].includes(endpoint);
  }

  #switch(type: MediaType, on: boolean): void {
    batch(() => {
      this.moderated.value = toggled(this.moderated.value, type, on);
      this.#granted.value = toggled(this.#granted.value, type, false);
      if (!on) this.approved.value = { ...this.approved.value, [type]: [] };
    });
  }

  #lock(locked: readonly MediaType[]): void {
    const { local, notices } = this.context;
    if (local.locks.locked.value.some((type) => !locked.includes(type))) notices.dismiss(LOCKED);
    local.locks.locked.value = locked;
    for (const type of locked.filter((one) => local.isOn(one))) {
      local.turn(type, false);
      this.#explain(type);
    }
  }

  #explain(type: MediaType): void {
    const { state, notices, self } = this.context;
    const notice = { topic: LOCKED, text: explainLocked(type), duration: LOCKED_TIME };
    if (state.hand.peek()) notices.show(notice);
    else notices.show({ ...notice, text: `${notice.text} ${t('Raise your hand to ask.')}`, action: { label: t('Raise hand'), run: () => self.raiseHand(true) } });
  }

  #offer(type: MediaType, text: string): void {
    const { local, notices } = this.context;
    if (local.isOn(type) || !local.supports(type)) return;
    const label = { audio: t('Unmute'), video: t('Turn camera on'), desktop: t('Share screen') }[type];
    notices.show({ topic: `allowed-${type}`, text, action: { label, run: () => local.turn(type, true) }, duration: DECISION_TIME });
  }
}

function toggled(types: readonly MediaType[], type: MediaType, on: boolean): MediaType[] {
  return MEDIA_TYPES.filter((one) => (one === type ? on : types.includes(one)));
}

export function explainLocked(type: MediaType): string {
  return {
    audio: t('A moderator must allow you to unmute.'),
    video: t('A moderator must allow you to turn on your camera.'),
    desktop: t('A moderator must allow you to share your screen.'),
  }[type];
}

function explainAllowed(type: MediaType): string {
  return { audio: t('You may unmute now.'), video: t('You may turn on your camera now.'), desktop: t('You may share your screen now.') }[type];
}

function explainAsked(type: MediaType): string {
  return {
    audio: t('A moderator asks you to unmute.'),
    video: t('A moderator asks you to turn on your camera.'),
    desktop: t('A moderator asks you to share your screen.'),
  }[type];
}
