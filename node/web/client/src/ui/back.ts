/**
 * Makes the browser's Back button close what was opened last. Each open thing has a history entry, which is added when
 * it opens: browsers skip an entry that a page adds without a click.
 */
import { useEffect, useRef } from 'preact/hooks';

type Entries = Pick<History, 'state' | 'pushState' | 'go'>;

export class BackStack {
  #handlers: (() => void)[] = [];
  /** history.go is asynchronous, and no entry may be added before it has finished. */
  #travelling = false;

  constructor(private readonly entries: Entries) {}

  /** @returns a function that removes the handler */
  add(onBack: () => void): () => void {
    this.#handlers.push(onBack);
    this.#sync();
    return () => {
      this.#handlers = this.#handlers.filter((handler) => handler !== onBack);
      this.#sync();
    };
  }

  /** Handles a popstate event. */
  moved(): void {
    const closed = this.#travelling ? [] : this.#handlers.splice(this.#depth());
    this.#travelling = false;
    for (const onBack of closed.reverse()) onBack();
    this.#sync();
  }

  #depth(): number {
    return (this.entries.state as { depth?: number } | null)?.depth ?? 0;
  }

  #sync(): void {
    if (this.#travelling) return;
    for (let depth = this.#depth(); depth < this.#handlers.length; depth++) this.entries.pushState({ depth: depth + 1 }, '');
    const excess = this.#depth() - this.#handlers.length;
    this.#travelling = excess > 0;
    if (excess > 0) this.entries.go(-excess);
  }
}

let stack: BackStack | undefined;

export function useBack(open: boolean, onBack: () => void): void {
  const latest = useRef(onBack);
  latest.current = onBack;
  useEffect(() => {
    // The history of a frame is that of the embedding site.
    if (!open || window.top !== window) return undefined;
    if (!stack) addEventListener('popstate', () => stack?.moved());
    stack ??= new BackStack(history);
    return stack.add(() => latest.current());
  }, [open]);
}
