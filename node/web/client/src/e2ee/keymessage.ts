/** The plaintext of a key message: `wants reply (1) | acknowledged (4)`, then once or twice `generation (4) | step (1) | base key (32)`. */
import { concat, fromBigEndian, toBigEndian, type Bytes } from './bytes';
import type { KeyMessage } from './engine';
import { BASE_KEY_LENGTH, type SenderSecret } from './senderkey';

const HEADER_LENGTH = 5;
const ENTRY_LENGTH = 5 + BASE_KEY_LENGTH;

export async function encodeKeyMessage({ keys, acknowledged, wantsReply }: KeyMessage<SenderSecret>): Promise<Bytes> {
  const entries = keys.map(async ({ generation, step, secret }) => concat(toBigEndian(BigInt(generation), 4), [step], await secret.baseKey));
  return concat([Number(wantsReply)], toBigEndian(BigInt(acknowledged), 4), ...(await Promise.all(entries)));
}

export function decodeKeyMessage(data: Bytes): KeyMessage<SenderSecret> | undefined {
  const count = (data.length - HEADER_LENGTH) / ENTRY_LENGTH;
  if (count !== 1 && count !== 2) return undefined;
  const number = (at: number, length: number): number => Number(fromBigEndian(data.subarray(at, at + length)));
  const keys = Array.from({ length: count }, (_, entry) => {
    const at = HEADER_LENGTH + entry * ENTRY_LENGTH;
    const secret: SenderSecret = { baseKey: Promise.resolve(data.slice(at + 5, at + ENTRY_LENGTH)), usage: 'decrypt', derived: {} };
    return { generation: number(at, 4), step: number(at + 4, 1), secret };
  });
  return { keys, acknowledged: number(1, 4), wantsReply: data[0] === 1 };
}
