/** A participant that is written from deploy/docs/develop/encryption-protocol.md with Node's ciphers. Pages of different releases meet, so the protocol must not drift. */
import { createECDH, createHmac, hkdfSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { concat, utf8, type Bytes } from '../../src/e2ee/bytes';
import { SFrameKey, parseCiphertext } from '../../src/e2ee/sframe';
import { ROOM, Room } from './room';

const ID = '000000ab';
const NONE = new Uint8Array();

const decode = (text: string): Bytes => new Uint8Array(Buffer.from(text, 'base64url'));
const encode = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');
const label = (...fields: string[]): string => `["Atoll E2EE 1","${fields.join('","')}"]`;
const hkdf = (secret: Uint8Array, info: string, salt = NONE, length = 32): Bytes => new Uint8Array(hkdfSync('sha256', secret, salt, info, length));
const open = (key: Bytes, kid: bigint, data: Bytes, metadata: Bytes): Promise<Bytes | undefined> =>
  new SFrameKey(key, kid, 'decrypt').decrypt(parseCiphertext(data)!, metadata);

it('speaks the protocol of the manual', { timeout: 60_000 }, async () => {
  const room = new Room();
  const alice = await room.join();
  const secret = decode(room.secret);
  const mac = (id: string, key: string): string => createHmac('sha256', hkdf(secret, label('proof key'))).update(label('proof', ROOM, id, key)).digest('base64url');
  expect(alice.encryption.check).toBe(encode(hkdf(secret, label('check'), NONE, 16)));
  expect(alice.proof.mac).toBe(mac(alice.id, alice.proof.key));

  const offCurve = encode(concat([4], new Uint8Array(64).fill(1)));
  alice.encryption.add(ID, { key: offCurve, mac: mac(ID, offCurve) });
  await room.run();
  expect([alice.status.get(ID), room.sent]).toEqual(['invalid', []]);

  const ecdh = createECDH('prime256v1');
  const key = encode(ecdh.generateKeys());
  const [ours, hers] = [[ID, key], [alice.id, alice.proof.key]];
  const pairKey = (purpose: string, from: string[], to: string[]): Bytes =>
    hkdf(ecdh.computeSecret(decode(alice.proof.key)), label(purpose, ROOM, ...from, ...to), hkdf(secret, label('pair salt')));
  alice.encryption.add(ID, { key, mac: mac(ID, key) });
  await room.run();
  const message = (await open(pairKey('key messages', hers, ours), 0n, decode(room.sent[0]!.payload.data), NONE))!;
  expect([...message.slice(0, 10), message.length]).toEqual([1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 42]);

  const [senderKey, kid, text] = [message.slice(10), BigInt(`0x${alice.id}0100`), utf8('text')];
  const frame = (await alice.sender('screen').pass(concat([1, 2, 3], text)))!;
  expect(await open(senderKey, kid, frame.slice(3), concat(utf8('v1'), [1, 2, 3]))).toEqual(text);
  const sealed = async (to: string): Promise<Bytes> => decode((await alice.encryption.seal('text', to, 'id'))!);
  expect(await open(hkdf(senderKey, label('room chat')), kid, await sealed(''), utf8('id'))).toEqual(text);
  expect(await open(pairKey('private chat', hers, ours), 0n, await sealed(ID), utf8('id'))).toEqual(text);

  const tell = async (counter: bigint, plaintext: Bytes): Promise<unknown> => {
    const data = encode(await new SFrameKey(pairKey('key messages', ours, hers), 0n, 'encrypt').encrypt(counter, NONE, plaintext));
    alice.encryption.receive(ID, { type: 'atoll-e2ee', data }, 'bridge');
    await room.run();
    return alice.status.get(ID);
  };
  const reply = concat([0, 0, 0, 0, 1, 0, 0, 0, 1, 0], new Uint8Array(32));
  expect(await tell(5n, reply.slice(0, -1))).toBe('waiting');
  expect(await tell(4n, reply)).toBe('waiting');
  expect(await tell(6n, reply)).toBe('ready');
});
