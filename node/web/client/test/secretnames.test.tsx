import { renderToString } from 'preact-render-to-string';
import { beforeEach, expect, test, vi } from 'vitest';
import { HOST_POLL_INTERVAL } from '../src/meeting/join';
import { Meeting } from '../src/meeting/meeting';
import { heading } from '../src/reports/plaintext';
import { generateName, publicTitle } from '../src/rooms/name';
import { readTarget } from '../src/rooms/target';
import { readConfig } from '../src/settings/config';
import { HostLinkProblem } from '../src/ui/hostlink';
import { Waiting } from '../src/ui/waiting';
import { refusal, stubBrowser, stubNode } from './fakeapi';
import { PAGE } from './meeting';
import { admit, online, reject, ROOM, sent, useNode } from './node';

vi.mock('../src/xmpp/stream', () => import('./fakestream'));
useNode();
beforeEach(() => stubBrowser().visit('/reef'));

test('files and viewers get no generated name', () => {
  for (const name of [generateName(), 'kabo-mitu-sela-duno-fapi', `${'a'.repeat(24)}-${'0'.repeat(16)}`]) {
    expect(heading(name, new Date())[0]).toBe('# Meeting');
  }
  expect(publicTitle('Maths\u202e 7b')).toBe('Maths 7b');
});

test('a room that guests are not told of is asked for with each credential', async () => {
  stubNode(({ bearer }) => {
    if (bearer === 'expired') return refusal(401, 'unauthorized');
    return Response.json(bearer === '' ? { stored: false } : { stored: true, title: 'Reef', alias: 'a' });
  });
  expect(await readTarget('reef', ['expired', 'key'])).toMatchObject({ title: 'Reef', alias: 'a' });
});

test('a retired link says so before and after the join, which is repeated', async () => {
  stubNode(() => Response.json({ stored: false, retired: true }));
  const meeting = new Meeting(readConfig(undefined, new Map(), PAGE), 'reef', '', null);
  vi.spyOn(meeting.local.devices, 'start').mockResolvedValue();
  await meeting.stored.look();
  expect(renderToString(<HostLinkProblem meeting={meeting} />)).toContain('This link is no longer valid.');
  meeting.join('Ann');
  await online();
  reject(ROOM, 'not-allowed', '<error-code xmlns="urn:atoll:error" code="link_retired"/>');
  expect(renderToString(<Waiting meeting={meeting} title="" />).match(/no longer valid/g)).toHaveLength(1);
  sent();
  await vi.advanceTimersByTimeAsync(2 * HOST_POLL_INTERVAL);
  expect(sent().join()).toContain('<presence');
  admit('moderator');
  expect(meeting.state.inside.value).toBe(true);
});
