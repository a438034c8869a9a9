/** 100 key engines on a simulated network. A secret is a name here: `<owner>:<random key>:<ratchet steps>`. */
import { expect, it } from 'vitest';
import { KeyEngine, type KeyMessage, type Route } from '../../src/e2ee/engine';
import { keyIndex } from '../../src/e2ee/keyring';
import { seeded } from './seeded';

const PEOPLE = 100;
const LOSS = 0.05;
/** In ms, like all times here. */
const TICK = 50;
const BAR = 2_000;

interface Person {
  id: string;
  engine: KeyEngine<string>;
  /** the highest counter of each sender's key messages */
  heard: Map<string, bigint>;
  /** of each random key, the lowest step that this person was ever given */
  given: Map<string, number>;
  lastCounter: bigint;
}

class Crowd {
  now = 0;
  readonly present = new Set<Person>();
  readonly faults: string[] = [];
  readonly #events = new Map<number, (() => void)[]>();
  readonly #byId = new Map<string, Person>();
  /** who has left, and from when its keys must be useless */
  readonly #gone: { person: Person; since: number }[] = [];
  /** Whether a link is cut. */
  cut: (a: Person, b: Person) => boolean = () => false;

  constructor(readonly random: () => number) {}

  join(): void {
    const id = String(this.#byId.size);
    let made = 0;
    const engine = new KeyEngine<string>({
      random: () => `${id}:${made++}:0`,
      ratchet: (secret) => secret.replace(/\d+$/, (steps) => String(Number(steps) + 1)),
    });
    const person: Person = { id, engine, heard: new Map(), given: new Map(), lastCounter: -1n };
    engine.setBridge(true, this.now);
    for (const other of this.present) this.meet(person, other);
    this.present.add(person);
    this.#byId.set(id, person);
  }

  meet(a: Person, b: Person): void {
    a.engine.join(b.id, this.now);
    this.#later(TICK, () => this.present.has(a) && b.engine.join(a.id, this.now));
  }

  leave(person: Person): void {
    this.present.delete(person);
    this.#gone.push({ person, since: this.now + BAR });
    for (const other of this.present) this.#later(2 * TICK, () => other.engine.leave(person.id, this.now));
  }

  pick(): Person {
    return [...this.present][Math.floor(this.random() * this.present.size)]!;
  }

  run(duration: number): void {
    for (const end = this.now + duration; this.now < end; ) {
      this.now += TICK;
      const events = this.#events.get(this.now) ?? [];
      this.#events.delete(this.now);
      for (const event of events) event();
      for (const person of this.present) {
        for (const { to, message, routes } of person.engine.poll(this.now)) {
          const counter = this.#count(person);
          for (const route of routes) this.#send(person, this.#byId.get(to)!, message, counter, route);
        }
        this.#encrypt(person);
      }
    }
  }

  /** Returns the pairs in which one cannot decrypt the other now. */
  deaf(): string[] {
    const pairs: string[] = [];
    for (const sender of this.present) {
      const key = sender.engine.use();
      if (sender.engine.generation !== sender.engine.safeGeneration) pairs.push(`${sender.id} still changes its key`);
      for (const { id, engine } of this.present) {
        if (id !== sender.id && engine.keyring(sender.id)?.find(keyIndex(key))?.secret !== key.secret) pairs.push(`${sender.id} to ${id}`);
      }
    }
    return pairs;
  }

  #count(person: Person): bigint {
    const counter = person.engine.count();
    if (counter <= person.lastCounter) this.faults.push(`${person.id} repeats the counter ${counter}`);
    return (person.lastCounter = counter);
  }

  #encrypt(person: Person): void {
    const { secret, step } = person.engine.use();
    this.#count(person);
    if (!secret.startsWith(`${person.id}:`)) this.faults.push(`${person.id} encrypts with ${secret}`);
    const random = randomKeyOf(secret);
    for (const { person: gone, since } of this.#gone) {
      if (this.now >= since && (gone.given.get(random) ?? Infinity) <= step) this.faults.push(`${gone.id} still reads ${secret} at ${this.now}`);
    }
  }

  #send(from: Person, to: Person, message: KeyMessage<string>, counter: bigint, route: Route): void {
    // Who leaves may get every message, with the node's help.
    for (const { secret, step } of message.keys) to.given.set(randomKeyOf(secret), Math.min(step, to.given.get(randomKeyOf(secret)) ?? Infinity));
    if (this.random() < LOSS || this.cut(from, to)) return;
    this.#later(3 * TICK, () => {
      if (!to.engine.keyring(from.id) || counter <= (to.heard.get(from.id) ?? -1n)) return;
      to.heard.set(from.id, counter);
      to.engine.receive(from.id, message, route, this.now);
    });
  }

  /** Runs an event after a random delay, so that events overtake each other. */
  #later(most: number, event: () => void): void {
    const at = this.now + TICK * (1 + Math.floor((this.random() * most) / TICK));
    if (!this.#events.has(at)) this.#events.set(at, []);
    this.#events.get(at)!.push(event);
  }
}

function randomKeyOf(secret: string): string {
  return secret.slice(0, secret.lastIndexOf(':'));
}

function gather(seed: number): Crowd {
  const crowd = new Crowd(seeded(seed));
  for (let count = 0; count < PEOPLE; count++) crowd.join();
  crowd.run(BAR);
  expect(crowd.deaf()).toEqual([]);
  return crowd;
}

it('converges within 2 s of churn among 100, locks out who has left, and repeats no counter', { timeout: 120_000 }, () => {
  const crowd = gather(1);
  for (let change = 0; change < 8; change++) {
    crowd.run(TICK * Math.floor(crowd.random() * 12));
    crowd.leave(crowd.pick());
    crowd.run(TICK * Math.floor(crowd.random() * 3));
    crowd.join();
  }
  crowd.run(BAR);
  expect(crowd.deaf()).toEqual([]);
  expect(crowd.faults).toEqual([]);
});

it('converges within 2 s after a partition that only one side has noticed', { timeout: 120_000 }, () => {
  const crowd = gather(2);
  const [east, west] = [[...crowd.present].slice(0, 40), [...crowd.present].slice(40)];
  crowd.cut = (a, b) => east.includes(a) !== east.includes(b);
  for (const a of east) for (const b of west) a.engine.leave(b.id, crowd.now);
  crowd.run(3_000);
  crowd.cut = () => false;
  for (const a of east) for (const b of west) a.engine.join(b.id, crowd.now);
  crowd.run(BAR);
  expect(crowd.deaf()).toEqual([]);
  expect(crowd.faults).toEqual([]);
});
