/** One list from several sources, each of which may have further pages. */
import { batch, signal } from '@preact/signals';
import type { Api } from './api';
import type { Role } from './model';

/** So many sources are asked at once. The rest wait for the next load. */
export const MAX_REQUESTS = 20;

/** A room or a recording, and the API with the credential that reaches it. */
export interface Held<T> {
  readonly item: T;
  readonly api: Api;
}

export type Source<T> = () => Promise<{ found: readonly Held<T>[]; rest: Source<T> | null }>;

export class Listing<T extends { id: string; role: Role }> {
  /** the newest first */
  readonly all = signal<readonly Held<T>[]>([]);
  readonly state = signal<'loading' | 'partial' | 'complete' | 'failed'>('partial');
  /** of the last source that failed */
  failure: unknown;
  #waiting: Source<T>[];

  constructor(sources: readonly Source<T>[]) {
    this.#waiting = [...sources];
  }

  /** Loads more, and tries again what has failed. */
  async load(): Promise<void> {
    if (this.state.peek() === 'loading') return;
    this.state.value = 'loading';
    const asked = this.#waiting.splice(0, MAX_REQUESTS);
    const results = await Promise.allSettled(asked.map((source) => source()));
    const byId = new Map(this.all.peek().map((held) => [held.item.id, held]));
    for (const [at, result] of results.entries()) {
      if (result.status === 'rejected') {
        this.failure = result.reason;
        this.#waiting.push(asked[at]!);
        continue;
      }
      if (result.value.rest) this.#waiting.unshift(result.value.rest);
      for (const held of result.value.found) {
        if (held.item.role === 'owner' || !byId.has(held.item.id)) byId.set(held.item.id, held);
      }
    }
    batch(() => {
      // IDs begin with their time.
      this.all.value = [...byId.values()].sort((a, b) => (a.item.id < b.item.id ? 1 : -1));
      this.state.value = results.some(({ status }) => status === 'rejected') ? 'failed' : this.#waiting.length > 0 ? 'partial' : 'complete';
    });
  }

  /** Whether an ID is not in the list, and no page that is yet to come would have it. */
  lacks(id: string): boolean {
    const ids = this.all.value.map(({ item }) => item.id);
    const mayCome = ['loading', 'partial'].includes(this.state.value) && ids.every((other) => other > id);
    return !mayCome && !ids.includes(id);
  }

  replace(item: T): void {
    this.all.value = this.all.peek().map((held) => (held.item.id === item.id ? { ...held, item } : held));
  }

  remove(id: string): void {
    this.all.value = this.all.peek().filter(({ item }) => item.id !== id);
  }
}
