import { describe, expect, it, vi } from 'vitest';
import { concat, utf8 } from '../../src/e2ee/bytes';
import { Encryption } from '../../src/e2ee/encryption';
import { makeSecret, parseSecret } from '../../src/e2ee/secret';
import { parseCiphertext } from '../../src/e2ee/sframe';
import { ROOM, Room, type Person, type Sent } from './room';

const MARKER = 'a marker in the clear';
const OPUS = utf8(MARKER);
const KEYFRAME = concat([0x10, 2, 0, 0x9d, 1, 0x2a, 0x40, 1, 0xb4, 0], OPUS);
const DELTA = concat([0x11, 2, 0], OPUS);

async function meet(): Promise<[Room, Person, Person]> {
  const room = new Room();
  return [room, await room.join(), await room.join()];
}

async function speak(person: Person): Promise<Uint8Array> {
  return (await person.sender('audio').pass(OPUS))!;
}

async function hears(listener: Person, speaker: Person, frame?: Uint8Array): Promise<boolean> {
  const played = await (await listener.slot(speaker, 'a0')).pass(frame ?? (await speak(speaker)));
  if (played) expect(played).toEqual(OPUS);
  return played !== undefined;
}

// The time is virtual, but the cryptography is real and a machine may be busy.
vi.setConfig({ testTimeout: 60_000 });

describe("the link's secret", () => {
  it('is 32 random bytes with one spelling', () => {
    const secret = makeSecret();
    expect(parseSecret(secret)).toHaveLength(32);
    expect(makeSecret()).not.toBe(secret);
    for (const damaged of ['', secret.slice(1), secret.slice(2), `${secret}A`, `${secret}=`, `${secret}\n`, `+${secret.slice(1)}`, `${secret.slice(0, -1)}B`]) {
      expect(parseSecret(damaged)).toBeUndefined();
    }
  });

  it('does not start if it is damaged, the worker does not load or the browser is unfit', async () => {
    const room = new Room();
    await expect(room.person({ secret: 'short' })).rejects.toThrow('damaged key');
    await expect(room.person({ id: 'focus' })).rejects.toThrow('no keys');
    vi.stubGlobal('Worker', class { onerror = (): void => undefined; postMessage = (): void => this.onerror(); });
    await expect(room.person()).rejects.toThrow('worker failed');
    vi.stubGlobal('RTCRtpScriptTransform', undefined);
    await expect(Encryption.start(room.secret, { send: vi.fn(), status: vi.fn() })).rejects.toThrow('not supported');
  });
});

describe('a proof', () => {
  it('gets no key unless it is for this link, room, endpoint and public key', async () => {
    const room = new Room();
    const alice = await room.join();
    const bob = await room.person();
    const stranger = await room.person({ secret: makeSecret(), id: bob.id });
    const elsewhere = await room.person({ room: 'other@conference.example', id: bob.id });
    expect(stranger.encryption.check).not.toBe(alice.encryption.check);
    for (const [id, proof] of [
      [bob.id, undefined],
      [bob.id, stranger.proof],
      [bob.id, elsewhere.proof],
      [bob.id, { ...bob.proof, key: stranger.proof.key }],
      [bob.id, { ...bob.proof, mac: '' }],
      [bob.id, { key: '?', mac: '?' }],
      ['00000001', bob.proof],
      ['00000001', alice.proof],
      [alice.id, alice.proof],
    ] as const) {
      alice.status.clear();
      alice.encryption.add(id, proof);
      await room.run(300);
      expect(alice.status.get(id)).toBe('invalid');
      expect(await alice.encryption.seal(MARKER, id, '')).toBeUndefined();
    }
    expect(room.sent).toEqual([]);
  });

  it('changes nothing when it is repeated, and counts as a leave when it is swapped', async () => {
    const [room, alice, bob] = await meet();
    room.sent.length = 0;
    alice.encryption.add(bob.id, bob.proof);
    await room.run(2_000);
    expect([alice.status.get(bob.id), room.sent]).toEqual(['ready', []]);
    alice.encryption.add(bob.id, { ...bob.proof, key: alice.proof.key });
    await room.run(2_000);
    expect([alice.status.get(bob.id), await hears(alice, bob), await hears(bob, alice)]).toEqual(['invalid', false, false]);
  });

  it('gets no key if its participant leaves while it is being verified', async () => {
    const room = new Room();
    const [alice, bob] = [await room.join(), await room.person()];
    alice.encryption.add(bob.id, bob.proof);
    alice.encryption.remove(bob.id);
    await room.run();
    room.sent.length = 0;
    await room.run(2_000);
    expect([alice.status.size, room.sent]).toEqual([0, []]);
  });

  it('is new for each stay, so nothing of an earlier one can be replayed', async () => {
    const [room, alice, bob] = await meet();
    const frame = await speak(bob);
    expect(await alice.encryption.enter(ROOM, alice.id)).toBe(alice.proof);
    alice.encryption.leave();
    await room.run();
    expect(await speak(alice)).toBeUndefined();
    expect((await alice.encryption.enter(ROOM, alice.id)).key).not.toBe(alice.proof.key);
    alice.encryption.add(bob.id, bob.proof);
    for (const sent of [...room.sent]) room.deliver(sent);
    await room.run();
    expect([alice.status.get(bob.id), await hears(alice, bob, frame)]).toEqual(['waiting', false]);
  });
});

describe('a key message', () => {
  it('cannot be reflected, redirected, passed off as chat or changed', async () => {
    const room = new Room();
    room.relay = () => undefined;
    const [alice, bob, carol] = [await room.join(), await room.join(), await room.join()];
    const sent = room.sent.find(({ from, to }) => from === alice.id && to === bob.id)!;
    const { data } = sent.payload;
    room.deliver({ ...sent, from: bob.id, to: alice.id });
    room.deliver({ ...sent, to: carol.id });
    room.deliver({ ...sent, from: carol.id });
    for (const changed of ['', '!', data.slice(0, -4), `${data}AAAA`, 'A'.repeat(100_000), 7, null]) {
      bob.encryption.receive(alice.id, { type: 'atoll-e2ee', data: changed }, 'bridge');
    }
    for (const payload of [null, undefined, 'text', []]) bob.encryption.receive(alice.id, payload, 'bridge');
    expect(await bob.encryption.open(alice.id, data, true, '')).toBeUndefined();
    await room.run();
    expect([alice, bob, carol].flatMap(({ status }) => [...status.values()])).toEqual(Array(6).fill('waiting'));
    room.deliver(sent);
    await room.run();
    expect(bob.status.get(alice.id)).toBe('ready');
  });

  it('cannot be replayed after the node has shown its sender leave and join, nor can frames or chat', async () => {
    const [room, alice, bob] = await meet();
    const [frame, chat] = [await speak(bob), (await bob.encryption.seal(MARKER, alice.id, ''))!];
    expect([await hears(alice, bob, frame), await alice.encryption.open(bob.id, chat, true, '')]).toEqual([true, MARKER]);
    const earlier = [...room.sent];
    room.relay = () => undefined;
    alice.encryption.remove(bob.id);
    alice.encryption.add(bob.id, bob.proof);
    for (const sent of earlier) room.deliver(sent);
    await room.run();
    expect(alice.status.get(bob.id)).toBe('waiting');
    room.relay = (sent) => room.deliver(sent);
    await room.run(500);
    expect([await hears(alice, bob), await hears(bob, alice)]).toEqual([true, true]);
    expect([await hears(alice, bob, frame), await alice.encryption.open(bob.id, chat, true, '')]).toEqual([false, undefined]);
    expect(new Set(room.nonces).size).toBe(room.nonces.length);
  });

  it('reaches somebody without a bridge channel by XMPP', async () => {
    const room = new Room();
    room.relay = (sent) => sent.route === 'xmpp' && room.deliver(sent);
    const [alice, bob] = [await room.join(), await room.person()];
    bob.encryption.setBridge(false);
    await room.join(bob);
    expect([await hears(alice, bob), await hears(bob, alice)]).toEqual([true, true]);
  });
});

describe('a frame', () => {
  it.each([
    ['audio', 'a0', OPUS, 0],
    ['camera', 'v0', KEYFRAME, 10],
    ['screen', 'v1', DELTA, 3],
  ] as const)('of the %s shows only its header, which cannot be changed', async (name, track, frame, clear) => {
    const [, alice, bob] = await meet();
    const sealed = (await alice.sender(name).pass(frame))!;
    expect(sealed.slice(0, clear)).toEqual(frame.slice(0, clear));
    expect(parseCiphertext(sealed.slice(clear))?.kid).toBe(BigInt(`0x${alice.id}0100`));
    expect(Buffer.from(sealed).includes(MARKER)).toBe(false);
    expect(sealed.length - frame.length).toBeLessThanOrEqual(24);
    const slot = await bob.slot(alice, track);
    for (let at = 0; at < sealed.length; at++) {
      expect(await slot.pass(sealed.with(at, sealed[at]! ^ 1))).toBeUndefined();
      if (at > 0) expect(await slot.pass(sealed.slice(0, at))).toBeUndefined();
    }
    expect(await slot.pass(frame)).toBeUndefined();
    expect(await slot.pass(sealed)).toEqual(frame);
  });

  it('plays once, also out of order, and only as the track of its owner', async () => {
    const [room, alice, bob] = await meet();
    const carol = await room.join();
    const camera = alice.sender('camera');
    const [first, second] = [(await camera.pass(DELTA))!, (await camera.pass(DELTA))!];
    for (const wrong of [bob.slot(carol, 'v0'), bob.slot(alice, 'v1'), bob.slot(alice, 'v0', 'audio'), bob.slot(alice, 'v7'), alice.slot(alice, 'v0')]) {
      expect(await (await wrong).pass(first)).toBeUndefined();
    }
    const [slot, another] = [await bob.slot(alice, 'v0'), await bob.slot(alice, 'v0')];
    expect(await slot.pass(second)).toEqual(DELTA);
    expect((await Promise.all([slot.pass(first), another.pass(first), another.pass(second)])).filter(Boolean)).toEqual([DELTA]);
    const late = slot.pass((await camera.pass(DELTA))!);
    bob.encryption.assign(slot.receiver, carol.id, `${carol.id}-v0`);
    expect(await late).toBeUndefined();
    expect(await slot.pass((await carol.sender('camera').pass(KEYFRAME))!)).toEqual(KEYFRAME);
  });

  it('passes if it is empty audio, and is not sent if it is video other than VP8', async () => {
    const [, alice, bob] = await meet();
    const empty = new Uint8Array();
    expect([await alice.sender('audio').pass(empty), await (await bob.slot(alice, 'a0')).pass(empty)]).toEqual([empty, empty]);
    expect(await alice.sender('camera').pass(KEYFRAME, 'video/VP9')).toBeUndefined();
    expect(await alice.sender('camera').pass(KEYFRAME, 'video/VP8')).toBeDefined();
  });

  it('makes the receiver request one keyframe after a late key, and none before', async () => {
    const room = new Room();
    room.relay = () => undefined;
    const [alice, bob] = [await room.join(), await room.join()];
    const [camera, slot] = [alice.sender('camera'), await bob.slot(alice, 'v0')];
    const play = async (frame: Uint8Array): Promise<unknown[]> => [await slot.pass((await camera.pass(frame))!), slot.keyframeRequests];
    expect(await play(KEYFRAME)).toEqual([undefined, 0]);
    room.relay = (sent) => room.deliver(sent);
    await room.run(250);
    expect(await play(DELTA)).toEqual([DELTA, 1]);
    await room.run(1_000);
    expect(await play(DELTA)).toEqual([DELTA, 1]);
  });

  it('from before a join is of no use to the newcomer, and the others need no message to follow', async () => {
    const [room, alice, bob] = await meet();
    const before = await speak(alice);
    room.sent.length = 0;
    const carol = await room.join();
    expect(room.sent.filter(({ from, to }) => from !== carol.id && to !== carol.id)).toEqual([]);
    expect([await hears(carol, alice, before), await hears(carol, alice), await hears(bob, alice)]).toEqual([false, true, true]);
    expect(await hears(bob, alice, before)).toBe(true);
  });

  it('is refused 10 s after its key was ratcheted or replaced', async () => {
    const [room, alice, bob] = await meet();
    const beforeJoin = await speak(alice);
    const carol = await room.join();
    expect(await hears(bob, alice)).toBe(true);
    await room.run(10_000);
    expect(await hears(bob, alice, beforeJoin)).toBe(false);
    const beforeLeave = await speak(alice);
    await room.remove(carol);
    await room.run(10_000);
    expect([await hears(bob, alice, beforeLeave), await hears(bob, alice)]).toEqual([false, true]);
  });

  it('is of no use to somebody who was removed 1 s ago, even if no acknowledgement comes', async () => {
    const [room, alice, bob] = await meet();
    const carol = await room.join();
    room.relay = (sent) => {
      carol.encryption.receive(sent.from, sent.payload, sent.route);
      if (sent.from === alice.id) room.deliver(sent);
    };
    await room.remove(carol);
    expect(await hears(alice, carol)).toBe(false);
    await room.run(1_000);
    expect([await hears(carol, alice), await hears(bob, alice)]).toEqual([false, true]);
  });

  it('is not lost in 40 changes of key, and no nonce repeats', async () => {
    const [room, alice, bob] = await meet();
    room.relay = (sent) => void setTimeout(() => room.deliver(sent), 50);
    const kids = new Set<bigint>();
    for (let change = 0; change <= 40; change++) {
      const guest = await room.join();
      await room.remove(guest);
      await room.run(250);
      const frame = await speak(alice);
      kids.add(parseCiphertext(new Uint8Array(frame))!.kid);
      expect(await hears(bob, alice, frame)).toBe(true);
    }
    expect(kids.size).toBe(41);
    expect(new Set(room.nonces).size).toBe(room.nonces.length);
  });
});

describe('a chat message', () => {
  it('to the room opens once for everybody, under its sender and context only', async () => {
    const [room, alice, bob] = await meet();
    const carol = await room.join();
    const text = `\ufeff${'€'.repeat(3_990)}🎉`;
    const data = (await alice.encryption.seal(text, '', 'id'))!;
    for (const { encryption } of [alice, bob, carol]) {
      expect(await encryption.open(bob.id, data, false, 'id')).toBeUndefined();
      expect(await encryption.open(alice.id, data, true, 'id')).toBeUndefined();
      expect(await encryption.open(alice.id, data, false, 'another')).toBeUndefined();
      expect(await encryption.open(alice.id, data, false, 'id')).toBe(text);
      expect(await encryption.open(alice.id, data, false, 'id')).toBeUndefined();
    }
  });

  it('is not a frame, nor the reverse', async () => {
    const [, alice, bob] = await meet();
    expect(await hears(bob, alice, Buffer.from((await alice.encryption.seal(MARKER, '', 'a0'))!, 'base64url'))).toBe(false);
    expect(await bob.encryption.open(alice.id, Buffer.from(await speak(alice)).toString('base64url'), false, 'a0')).toBeUndefined();
  });

  it('in private opens only for its recipient', async () => {
    const [room, alice, bob] = await meet();
    const carol = await room.join();
    const data = (await alice.encryption.seal(MARKER, bob.id, 'id'))!;
    expect(await carol.encryption.open(alice.id, data, true, 'id')).toBeUndefined();
    expect(await alice.encryption.open(bob.id, data, true, 'id')).toBeUndefined();
    expect(await bob.encryption.open(alice.id, data, false, 'id')).toBeUndefined();
    expect(await bob.encryption.open(alice.id, data, true, 'another')).toBeUndefined();
    expect(await bob.encryption.open(alice.id, data, true, 'id')).toBe(MARKER);
  });

  it('waits for the new key after a leave, at the sender and at the receiver, and keeps its place', async () => {
    const [room, alice, bob] = await meet();
    const carol = await room.join();
    const held: Sent[] = [];
    room.relay = (sent) => void held.push(sent);
    alice.encryption.remove(carol.id);
    const sealing = Promise.all([alice.encryption.seal('first', '', ''), alice.encryption.seal('second', bob.id, '')]);
    await room.run(1_000);
    const [first, second] = await sealing;
    const opened: unknown[] = [];
    void bob.encryption.open(alice.id, first!, false, '').then((text) => opened.push(text));
    void bob.encryption.open(alice.id, second!, true, '').then((text) => opened.push(text));
    const overheard = carol.encryption.open(alice.id, first!, false, '');
    await room.run(500);
    expect(opened).toEqual([]);
    for (const sent of held) room.deliver(sent);
    await room.run(10_000);
    expect([opened, await overheard]).toEqual([['first', 'second'], undefined]);
  });

  it('opens if its sender leaves right after it, and not for a latecomer', async () => {
    const [room, alice, bob] = await meet();
    const data = (await alice.encryption.seal(MARKER, '', ''))!;
    const carol = await room.join();
    expect(await carol.encryption.open(alice.id, data, false, '')).toBeUndefined();
    const opened = bob.encryption.open(alice.id, data, false, '');
    bob.encryption.remove(alice.id);
    expect(await opened).toBe(MARKER);
  });

  it('does not follow its sender or its receiver into another room', async () => {
    const [, alice, bob] = await meet();
    const opened = bob.encryption.open(alice.id, (await alice.encryption.seal(MARKER, '', ''))!, false, '');
    const sealed = alice.encryption.seal(MARKER, '', '');
    for (const { encryption, id } of [alice, bob]) void encryption.enter('breakout@conference.example', id);
    expect([await sealed, await opened]).toEqual([undefined, undefined]);
  });
});
