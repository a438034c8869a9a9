/** The key exchange of 100 participants with real cryptography, in virtual time. test/e2ee/crowd.test.ts has the engine alone. */
import { expect, it } from 'vitest';
import { Room, type Person, type Sent } from '../../test/e2ee/room';
import { seeded } from '../../test/e2ee/seeded';

const PEOPLE = 100;
const LOSS = 0.05;
const FRAME = new Uint8Array([1, 2, 3]);

it('converges within 2 s under loss, reordering and churn, and repeats no nonce', { timeout: 600_000 }, async () => {
  const random = seeded(1);
  const room = new Room();
  const gone: Person[] = [];
  // One timer for all messages, because fake timers get slow by the thousand. Each message takes 1 to 3 ticks.
  const inFlight: Sent[][] = [[], [], []];
  room.relay = (sent) => void (random() >= LOSS && inFlight[Math.floor(3 * random())]!.push(sent));
  setInterval(() => {
    inFlight.push([]);
    for (const sent of inFlight.shift()!) room.deliver(sent);
  }, 50);
  const speak = (): Promise<[Person, Uint8Array][]> =>
    Promise.all([...room.people.values()].map(async (person): Promise<[Person, Uint8Array]> => [person, (await person.sender('audio').pass(FRAME))!]));
  const heard = async (listeners: Person[]): Promise<number> => {
    const frames = await speak();
    const played = listeners.flatMap((listener) => frames.map(async ([speaker, frame]) => (await listener.slot(speaker, 'a0')).pass(frame)));
    return (await Promise.all(played)).filter((frame) => frame?.join() === FRAME.join()).length;
  };

  for (let count = 0; count < PEOPLE; count++) await room.join();
  await room.run(2_000);
  expect(await heard([...room.people.values()])).toBe(PEOPLE * (PEOPLE - 1));

  for (let change = 0; change < 3; change++) {
    await room.run(50 * Math.floor(12 * random()));
    gone.push([...room.people.values()][Math.floor(random() * PEOPLE)]!);
    await room.remove(gone.at(-1)!);
    await speak();
    await room.join();
  }
  await room.run(2_000);
  expect(await heard([...room.people.values()])).toBe(PEOPLE * (PEOPLE - 1));
  expect(await heard(gone)).toBe(0);
  expect(new Set(room.nonces).size).toBe(room.nonces.length);
  console.log(`${room.sent.length} key messages, ${room.nonces.length} nonces`);
});
