import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LossReporter, readSent } from '../src/bridge/uplinkloss';
import { ConnectionQuality } from '../src/meeting/quality';
import { LocalQuality } from '../src/meeting/localquality';
import { State } from '../src/state/state';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('our connection is weak while the downlink is congested or uplink loss is high', async () => {
  const state = new State();
  state.endpoint.value = 'own';
  const own = new LocalQuality(state, new ConnectionQuality(state), true);
  const sent: object[] = [];
  let [packets, lost] = [0, 0];
  const stop = own.measure(async () => [{ type: 'outbound-rtp', packetsSent: packets }, { type: 'remote-inbound-rtp', packetsLost: lost }], (message) => sent.push(message));
  own.setLimitedSources(['a-v0'], ['b-v0']);
  expect([...state.suspended.value]).toEqual(['b-v0']);
  await vi.advanceTimersByTimeAsync(2_900);
  expect([...state.weak.value]).toEqual([]);
  await vi.advanceTimersByTimeAsync(200);
  expect([...state.weak.value]).toEqual(['own']);
  own.setLimitedSources([], []);
  expect([...state.suspended.value]).toEqual([]);
  await vi.advanceTimersByTimeAsync(5_100);
  expect([...state.weak.value]).toEqual([]);
  expect(sent).toEqual([]);

  for (let step = 0; step < 4; step++) {
    [packets, lost] = [packets + 100, lost + 15];
    await vi.advanceTimersByTimeAsync(2_000);
  }
  expect([...state.weak.value]).toEqual(['own']);
  expect(sent).toEqual([{ colibriClass: 'EndpointStats', connectionQuality: 20, packetLoss: { total: 15, upload: 15, download: null } }]);
  stop();
  await vi.advanceTimersByTimeAsync(5_100);
  expect([...state.weak.value]).toEqual([]);
  expect(vi.getTimerCount()).toBe(0);
});

test('the loss report of a participant expires', () => {
  const state = new State();
  const lines = new ConnectionQuality(state);
  lines.reportLoss('a', 7);
  lines.reportLoss('b', 20);
  vi.advanceTimersByTime(3_000);
  expect([...state.weak.value]).toEqual(['b']);
  vi.advanceTimersByTime(21_000);
  expect([...state.weak.value]).toEqual(['b']);
  vi.advanceTimersByTime(6_100);
  expect([...state.weak.value]).toEqual([]);
  lines.reportLoss('b', 20);
  vi.advanceTimersByTime(3_000);
  lines.forget('b');
  expect([...state.weak.value]).toEqual([]);
  expect(vi.getTimerCount()).toBe(0);
});

test('losses are told while they are much, every ten seconds, and once when they are over', () => {
  const losses = new LossReporter();
  let sent = { packets: 0, lost: 0 };
  const told: number[] = [];
  const send = (lost: number, seconds: number, packets = 100): void => {
    for (const end = now + seconds; now < end; now += 2) {
      sent = { packets: sent.packets + packets, lost: sent.lost + lost };
      if (losses.take(sent, 1000 * now)) told.push(now);
    }
  };
  let now = 0;
  send(2, 10);
  expect(told).toEqual([]);
  send(10, 24);
  expect(told).toEqual([10, 20, 30]);
  send(0, 20);
  expect(told).toEqual([10, 20, 30, 34]);
  // A silent microphone is judged once it has sent enough, and one that sends nothing is not lossy.
  send(5, 8, 10);
  expect(told).toEqual([10, 20, 30, 34]);
  send(5, 6, 10);
  expect(losses.lossy).toBe(true);
  send(0, 2, 0);
  expect(told).toEqual([10, 20, 30, 34, 62, 68]);
});

test('packets of all streams are counted together', () => {
  expect(readSent([
    { type: 'outbound-rtp', packetsSent: 100 },
    { type: 'outbound-rtp', packetsSent: 50 },
    { type: 'remote-inbound-rtp', packetsLost: 3 },
    { type: 'remote-inbound-rtp' },
    { type: 'inbound-rtp', packetsLost: 9 },
  ])).toEqual({ packets: 150, lost: 3 });
});

test('an overloaded node is not a weak connection', async () => {
  const state = new State();
  state.endpoint.value = 'own';
  const own = new LocalQuality(state, new ConnectionQuality(state), true);
  own.setLimitedSources([], ['b-v0'], true);
  await vi.advanceTimersByTimeAsync(5_000);
  expect([state.nodeOverloaded.value, state.weak.value.size, state.suspended.value.size]).toEqual([true, 0, 1]);
  own.setLimitedSources([], []);
  expect(state.nodeOverloaded.value).toBe(false);
});
