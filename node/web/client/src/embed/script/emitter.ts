/** The listener methods of Jitsi's script: those of Node.js's EventEmitter, and its own older ones. */

type Listener = (...args: unknown[]) => void;

export class Emitter {
  private listeners: { name: string; listener: Listener; once: boolean }[] = [];

  on(name: string, listener: Listener): this {
    this.listeners.push({ name, listener, once: false });
    return this;
  }

  once(name: string, listener: Listener): this {
    this.listeners.push({ name, listener, once: true });
    return this;
  }

  off(name: string, listener: Listener): this {
    this.listeners = this.listeners.filter((entry) => entry.name !== name || entry.listener !== listener);
    return this;
  }

  removeAllListeners(name?: string): this {
    this.listeners = this.listeners.filter((entry) => name !== undefined && entry.name !== name);
    return this;
  }

  emit(name: string, ...args: unknown[]): boolean {
    const called = this.listeners.filter((entry) => entry.name === name);
    this.listeners = this.listeners.filter((entry) => entry.name !== name || !entry.once);
    for (const { listener } of called) listener.apply(this, args);
    return called.length > 0;
  }

  addListener(name: string, listener: Listener): this {
    return this.on(name, listener);
  }

  removeListener(name: string, listener: Listener): this {
    return this.off(name, listener);
  }

  addEventListener(name: string, listener: Listener): void {
    this.on(name, listener);
  }

  addEventListeners(listeners: Record<string, Listener>): void {
    for (const [name, listener] of Object.entries(listeners)) this.on(name, listener);
  }

  removeEventListener(name: string): void {
    this.removeAllListeners(name);
  }

  removeEventListeners(names: readonly string[]): void {
    for (const name of names) this.removeAllListeners(name);
  }
}
