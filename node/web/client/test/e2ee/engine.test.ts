import { describe, expect, it } from 'vitest';
import { KeyEngine, type Outgoing } from '../../src/e2ee/engine';
import { KEY_RETENTION, Keyring, MAX_STEP, keyIndex, type Key } from '../../src/e2ee/keyring';
import { ReplayWindow } from '../../src/e2ee/replay';

const key = (generation: number, step = 0): Key<string> => ({ generation, step, secret: `${generation}${'+'.repeat(step)}` });

function acknowledge(engine: KeyEngine<string>, from: string, acknowledged: number, now: number): void {
  engine.receive(from, { keys: [key(1)], acknowledged, wantsReply: false }, 'bridge', now);
}

/** Returns an engine whose peers all hold its first key at time 0. */
function settled(...peers: string[]): KeyEngine<string> {
  let made = 0;
  const engine = new KeyEngine<string>({ random: () => String(++made), ratchet: (secret) => `${secret}+` });
  engine.setBridge(true, 0);
  for (const id of peers) {
    engine.join(id, 0);
    acknowledge(engine, id, 1, 0);
  }
  return engine;
}

function run(engine: KeyEngine<string>, from: number, until: number): (Outgoing<string> & { at: number })[] {
  const sent = [];
  for (let at = from; at <= until; at += 50) sent.push(...engine.poll(at).map((outgoing) => ({ ...outgoing, at })));
  return sent;
}

describe('the key engine', () => {
  it('repeats until it is acknowledged, ever more slowly and then also by XMPP', () => {
    const engine = settled();
    engine.join('a', 0);
    const sent = run(engine, 0, 12_500);
    expect(sent.map(({ at }) => at)).toEqual([0, 250, 500, 750, 1_000, 1_500, 2_500, 4_500, 8_500, 12_500]);
    expect(sent.filter(({ routes }) => routes.includes('xmpp'))).toEqual(sent.slice(4));
    engine.setBridge(true, 13_000);
    expect(engine.poll(13_000)).toMatchObject([{ to: 'a', routes: ['bridge'] }]);
    acknowledge(engine, 'a', 1, 13_000);
    expect(run(engine, 13_000, 30_000)).toEqual([]);
  });

  it('replies once, by the route of the request, and wants no reply to that', () => {
    const engine = settled('a');
    engine.receive('a', { keys: [key(1), key(2)], acknowledged: 1, wantsReply: true }, 'xmpp', 0);
    expect(run(engine, 0, 5_000)).toEqual([{ at: 0, to: 'a', routes: ['bridge', 'xmpp'], message: { keys: [key(1)], acknowledged: 2, wantsReply: false } }]);
  });

  it('asks for a missing key at most four times a second', () => {
    const engine = settled('a');
    const asked = Array.from({ length: 1_000 }, (_, now) => {
      engine.ask('a');
      return engine.poll(now);
    });
    expect(asked.flat().map(({ message }) => message.wantsReply)).toEqual([true, true, true, true]);
  });

  it('uses a new key as soon as all who remain have acknowledged it', () => {
    const engine = settled('a', 'b', 'c');
    engine.leave('c', 0);
    expect(engine.poll(0).map(({ to, message }) => [to, message.keys])).toEqual([['a', [key(1), key(2)]], ['b', [key(1), key(2)]]]);
    acknowledge(engine, 'a', 2, 10);
    engine.poll(10);
    expect(engine.use()).toEqual(key(1));
    acknowledge(engine, 'b', 2, 20);
    engine.poll(20);
    expect(engine.use()).toEqual(key(2));
  });

  it('makes one key a second, and drops a key 1.5 s after a holder has left', () => {
    const engine = settled('a', 'b', 'c');
    engine.leave('c', 0);
    engine.poll(0);
    engine.leave('b', 50);
    expect(engine.safeGeneration).toBe(3);
    expect(run(engine, 50, 1_500).find(({ message }) => message.keys.at(-1)?.generation === 3)?.at).toBe(1_000);
    expect(engine.use()).toEqual(key(2));
    engine.poll(1_550);
    expect(engine.use()).toEqual(key(3));
  });

  it('gives nobody a key that was used before its join, also when the steps run out', () => {
    const engine = settled();
    const used = new Set<string>();
    for (let count = 0; count < MAX_STEP + 3; count++) {
      used.add(engine.use().secret);
      engine.join(String(count), 0);
      expect(used).not.toContain(engine.use().secret);
    }
    expect(engine.use()).toEqual(key(2, 2));
  });

  it.each([
    [true, 'bridge', 250, 500],
    [false, 'xmpp', 20, 200],
  ] as const)("stays within the node's limit and serves everybody (bridge open: %s)", (open, route, perSecond, burst) => {
    const engine = settled();
    engine.setBridge(open, 0);
    const count = burst + perSecond;
    for (let id = 0; id < count; id++) engine.join(String(id), 0);
    const sent = run(engine, 0, open ? 2_000 : 17_000).filter(({ routes }) => routes.includes(route));
    expect(sent.filter(({ at }) => at <= 1_000).length).toBeLessThan(count);
    expect(new Set(sent.map(({ to }) => to)).size).toBe(count);
  });
});

describe('a keyring', () => {
  const keyring = (): Keyring<string> => new Keyring(({ generation, step }) => key(generation, step + 1));

  it('ratchets forwards only, and expects only later generations, also where their 8 bits wrap', () => {
    const ring = keyring();
    ring.add(key(255, 2), 0);
    expect([key(255, 5), key(255, 1), key(256)].map((one) => ring.find(keyIndex(one)))).toEqual([key(255, 5), undefined, undefined]);
    expect([key(254), key(255, 1), key(256)].map((one) => ring.expects(keyIndex(one)))).toEqual([false, false, true]);
  });

  it('drops a key 10 s after it knows a later one, also if the key is given again', () => {
    const ring = keyring();
    ring.add(key(1), 0);
    ring.add(key(2), 1_000);
    ring.add(key(1), 5_000);
    ring.add(key(1, 1), 5_000);
    ring.expire(1_000 + KEY_RETENTION - 1);
    expect(ring.find(keyIndex(key(1)))).toEqual(key(1));
    ring.expire(1_000 + KEY_RETENTION);
    expect([key(1), key(1, 1), key(2)].map((one) => ring.find(keyIndex(one)))).toEqual([undefined, undefined, key(2)]);
  });
});

describe('a replay window', () => {
  it('accepts each counter once, and none behind the window', () => {
    const window = new ReplayWindow(4);
    const counters = [0n, 0n, 5n, 1n, 2n, 2n, 6n, 5n, 2n, 3n, 2n ** 64n - 1n, 7n];
    expect(counters.filter((counter) => window.accept(counter))).toEqual([0n, 5n, 2n, 6n, 3n, 2n ** 64n - 1n]);
  });
});
