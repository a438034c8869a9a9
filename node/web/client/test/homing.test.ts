import { afterEach, describe, expect, it, vi } from 'vitest';
import { findHome } from '../src/homing/home';
import { measure } from '../src/homing/measure';
import { choose, rttThreshold, describeRtts, explainChoice } from '../src/homing/nearest';
import { readNearest, type Nearest } from '../src/settings/nodes';

const answer = {
  node: 'a',
  region: 'eu',
  draining: false,
  candidates: [
    { node: 'b', region: 'us', url: 'https://b.example.org:8443' },
    { node: 'a', region: 'eu', url: 'https://a.example.org' },
    { node: 'c', region: '', url: 'http://c.example.org' },
  ],
};
const nearest: Nearest = readNearest(answer)!;
const trips = (a?: number, b?: number, c?: number) =>
  new Map(Object.entries({ a, b, c }).filter((entry): entry is [string, number] => entry[1] !== undefined));

describe('nearest in config.js', () => {
  it('is read, without the node itself', () => {
    expect(nearest).toEqual({
      node: 'a',
      label: 'eu',
      draining: false,
      candidates: [
        { node: 'b', label: 'us', url: 'https://b.example.org:8443' },
        { node: 'c', label: 'c', url: 'http://c.example.org' },
      ],
    });
  });
  it('leaves a full node, however near, and never goes to one', () => {
    const candidates = answer.candidates.map((one) => ({ ...one, full: one.node === 'b' }));
    expect(choose(readNearest({ ...answer, candidates })!, trips(50, 1, 60))).toBeNull();
    expect(choose(readNearest({ ...answer, full: true, candidates })!, trips(1, 2, 60))?.node).toBe('c');
  });
  it('is nothing when there is no choice, or no sense', () => {
    for (const value of [
      undefined,
      null,
      'x',
      {},
      { node: 'a', candidates: [] },
      { node: 'a', candidates: [answer.candidates[1]] },
      { node: 'a', candidates: [{ node: 'b', url: '' }, null, { node: 'b', url: 'javascript:alert(1)' }, { url: 'https://b.example.org' }] },
    ]) {
      expect(readNearest(value)).toBeNull();
    }
  });
  it('is at most three candidates', () => {
    const many = { ...answer, candidates: [...'bcdef'].map((node) => ({ node, url: `https://${node}.example.org` })) };
    expect(readNearest(many)!.candidates).toHaveLength(3);
  });
});

describe('the choice', () => {
  it('goes where it is clearly nearer', () => {
    expect(choose(nearest, trips(220, 80, 2))?.node).toBe('c');
    expect(choose(nearest, trips(220, 80))?.node).toBe('b');
    expect(choose(nearest, trips(25, 14.9))?.node).toBe('b');
  });
  it('stays for less than 10 ms, and for less than a fifth', () => {
    expect(choose(nearest, trips(12, 2.1, 3))).toBeNull();
    expect(choose(nearest, trips(200, 161))).toBeNull();
    expect(choose(nearest, trips(2, 80, 220))).toBeNull();
    expect(choose(nearest, trips(200))).toBeNull();
  });
  it('stays where nothing was measured', () => {
    expect(choose(nearest, trips(undefined, 1, 1))).toBeNull();
    expect(choose(nearest, trips())).toBeNull();
  });
  it('leaves a node that drains for the nearest that answers', () => {
    const draining = { ...nearest, draining: true };
    expect(choose(draining, trips(1, 80, 220))?.node).toBe('b');
    expect(choose(draining, trips())).toBeNull();
  });
  it('never goes back where it came from by the same figures', () => {
    for (let own = 1; own < 300; own += 7) {
      for (let other = 1; other < 300; other += 7) {
        if (choose(nearest, trips(own, other)) !== null) expect(other).toBeLessThan(rttThreshold(nearest, own));
        if (choose(nearest, trips(own, other)) !== null) expect(choose(nearest, trips(other, own))).toBeNull();
      }
    }
  });
  it('is told in words', () => {
    expect(describeRtts(nearest, trips(2.04, 80.4))).toBe('Nodes near you: eu (yours) 2.0 ms, us 80 ms.');
    expect(describeRtts(nearest, trips())).toBe('');
  });
});

describe('measuring', () => {
  afterEach(() => vi.useRealTimers());

  /** Pings that take as long as the map says, four round trips for the first; Infinity never answers, NaN refuses. */
  const network = (trips: Record<string, number>) => {
    const opened = new Set<string>();
    const asked = new Map<string, number>();
    const ping = (url: string, signal: AbortSignal): Promise<void> =>
      new Promise((resolve, reject) => {
        const trip = trips[url]!;
        asked.set(url, (asked.get(url) ?? 0) + 1);
        signal.addEventListener('abort', () => reject(new Error('aborted')));
        if (Number.isNaN(trip)) reject(new Error('refused'));
        else if (trip < Infinity) setTimeout(resolve, opened.has(url) ? trip : 4 * trip);
        opened.add(url);
      });
    return { ping, asked };
  };
  const run = async (trips: Record<string, number>, from = nearest) => {
    vi.useFakeTimers();
    const { ping, asked } = network(trips);
    const start = performance.now();
    let took = -1;
    const done = measure(from, 'own', ping).then((measured) => {
      took = performance.now() - start;
      return measured;
    });
    await vi.runAllTimersAsync();
    return { measured: await done, took, asked };
  };
  const b = 'https://b.example.org:8443';
  const c = 'http://c.example.org';

  it('takes the median of three, after one that opens the connection', async () => {
    const { measured, asked } = await run({ own: 100, [b]: 60, [c]: 20 });
    expect(Object.fromEntries(measured)).toEqual({ a: 100, b: 60, c: 20 });
    expect([...asked.values()]).toEqual([4, 4, 4]);
  });
  it('does not wait where the own node is near', async () => {
    const { measured, took } = await run({ own: 8, [b]: 60, [c]: Infinity });
    expect(took).toBeLessThanOrEqual(7 * 8);
    expect(measured.get('a')).toBe(8);
  });
  it('does not wait for a node that can no longer be closer', async () => {
    const { took } = await run({ own: 30, [b]: 90, [c]: Infinity });
    expect(took).toBeLessThanOrEqual(7 * 30 + 50 + 6 * 20);
  });
  it('waits a second at most, with what there is by then', async () => {
    const { measured, took } = await run({ own: 220, [b]: 150, [c]: Infinity });
    expect(took).toBe(1000);
    expect(measured.get('b')).toBe(150);
    expect(measured.has('c')).toBe(false);
  });
  it('skips a node that refuses', async () => {
    const { measured } = await run({ own: 100, [b]: NaN, [c]: 20 });
    expect(Object.fromEntries(measured)).toEqual({ a: 100, c: 20 });
  });
  it('waits for others where the own node drains', async () => {
    const { measured } = await run({ own: 1, [b]: 50, [c]: 20 }, { ...nearest, draining: true });
    expect(choose({ ...nearest, draining: true }, measured)?.node).toBe('c');
  });
});

describe('the page', () => {
  afterEach(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
  });

  /** Its location can only be read. @param rtts by the first letter of the host */
  async function home(config: object, rtts: Record<string, number>) {
    vi.useFakeTimers();
    vi.stubGlobal('location', new URL('https://a.example.org/room'));
    vi.stubGlobal('document', { querySelector: () => null });
    vi.stubGlobal('window', globalThis);
    vi.stubGlobal('top', globalThis);
    vi.stubGlobal('fetch', (url: string) => new Promise((resolve) => setTimeout(resolve, rtts[new URL(url).host[0]!], { ok: true, text: () => '' })));
    const found = findHome(config);
    await vi.runAllTimersAsync();
    return found;
  }

  it('sends its sockets to a nearer node, and says so', async () => {
    expect(await home({ nearest: answer }, { a: 100, b: 2, c: 60 })).toEqual({
      node: 'https://b.example.org:8443',
      arrived: 'You are connected through us, 2.0 ms away; eu is 100 ms away.',
      measured: 'Nodes near you: us (yours) 2.0 ms, c 60 ms, eu 100 ms.',
    });
  });
  it('says nothing at the nearest node', async () => {
    expect(await home({ nearest: answer }, { a: 20, b: 19, c: 19 })).toEqual({ arrived: '', measured: expect.stringContaining('eu (yours) 20 ms') as string });
  });
  it('leaves a draining node without calling the other one nearer', async () => {
    expect(await home({ nearest: { ...answer, draining: true } }, { a: 1, b: 50, c: 20 })).toMatchObject({ node: 'http://c.example.org', arrived: 'You are connected through c, 20 ms away.' });
  });
  it("leaves a node outside the room's regions, however near", async () => {
    const binding = { regions: ['us'], here: false, origin: 'https://b.example.org:8443' };
    expect(await home({ nearest: answer, binding }, { a: 1, b: 50, c: 20 })).toMatchObject({ node: 'http://c.example.org', arrived: 'This meeting is held only on servers in: us.' });
  });
});

describe("the room's node", () => {
  const candidates = [{ ...answer.candidates[0], region: 'eu' }, ...answer.candidates.slice(1)];
  const gathered = readNearest({ ...answer, candidates, home: 'b' })!;

  it('is used unless it is silent or another one is clearly nearer', () => {
    expect(choose(gathered, trips(20, 25, 18))?.node).toBe('b');
    expect(choose(gathered, trips(80, 80, 20))?.node).toBe('c');
    expect(choose(gathered, trips(20, 60))).toBeNull();
    expect(choose(gathered, trips(20))).toBeNull();
    expect(choose({ ...gathered, draining: true }, trips(1, 25, 20))?.node).toBe('b');
  });
  it('needs no notice', () => {
    expect(explainChoice(gathered, gathered.home!, trips(20, 25))).toBe('');
  });
  it('is waited for, however near our own node is', async () => {
    vi.useFakeTimers();
    const ping = (url: string) => new Promise<void>((resolve) => setTimeout(resolve, url === 'own' ? 1 : 8));
    const measured = measure(gathered, 'own', ping);
    await vi.runAllTimersAsync();
    vi.useRealTimers();
    expect(choose(gathered, await measured)?.node).toBe('b');
  });
});
