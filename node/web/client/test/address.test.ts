import { expect, test } from 'vitest';
import { hashParameters, isOneRoom, roomNode, roomOfPath, roomTitle, resolveInput } from '../src/settings/address';

test('the room is the last segment of the path in lower case', () => {
  expect(roomOfPath('/')).toBe('');
  expect(roomOfPath('/Demo')).toBe('demo');
  expect(roomOfPath('/tenant/Demo/')).toBe('demo');
});

test('further folders lead to no room', () => {
  expect(['', 'demo', 'demo//', 'a%2Fb'].map(isOneRoom)).toEqual([true, true, true, true]);
  expect(['a/b/c', 'a//b'].map(isOneRoom)).toEqual([false, false]);
});

test('a room name becomes a node that a JID can carry, and back', () => {
  expect(roomOfPath('/My%20Room')).toBe('my%20room');
  expect(roomNode('Größe @ /')).toBe('gr%c3%b6%c3%9fe%20%40%20%2f');
  expect(roomTitle('my%20room')).toBe('my room');
  expect(roomOfPath('/100%')).toBe('100%25');
  expect(roomNode('a\uD800b')).toBe('a%ef%bf%bdb');
});

test('hash values are JSON or bare', () => {
  const hash = hashParameters(
    '#config.startWithAudioMuted=true&userInfo.displayName=%22Ann%20%26%20Bo%22&config.subject=Plain%20words&x&=1',
  );
  expect(Object.fromEntries(hash)).toEqual({
    'config.startWithAudioMuted': true,
    'userInfo.displayName': 'Ann & Bo',
    'config.subject': 'Plain words',
  });
});

test('a path means the room that it means to Jitsi clients', () => {
  expect(roomOfPath("/Ann's%20room!")).toBe('anns%20room');
  expect(roomOfPath('/ann%27s')).toBe('anns');
  expect(roomOfPath('/q1%2Fq2')).toBe('q1%2fq2');
  expect(roomOfPath('/q3.review')).toBe('q3.review');
  expect(roomOfPath('/(a)[b]{c}')).toBe('ab%7bc%7d');
});

test('what is typed on the start page is one room, and every link leads to the room of that name', () => {
  const folder = new URL('https://meet.example/site/');
  for (const [typed, path] of [
    ['Stand-up', 'stand-up'],
    ['  Q1/Q2 review ', 'q1-q2%20review'],
    ['/Q1 / Q2/', 'q1-q2'],
    ['q3.review', 'q3.review'],
    ["Ann's C# & more?", 'anns%20c%23%20%26%20more%3f'],
    ['Совет', '%d1%81%d0%be%d0%b2%d0%b5%d1%82'],
    ['会議', '%e4%bc%9a%e8%ad%b0'],
    ['javascript:alert(1)', 'javascript%3aalert1'],
  ] as const) {
    expect(resolveInput(typed, folder)).toBe(`https://meet.example/site/${path}`);
    expect(roomOfPath(new URL(resolveInput(typed, folder)!).pathname)).toBe(path);
  }
  for (const nothing of ['', ' ', '/', '.', '..', "'"]) expect(resolveInput(nothing, folder)).toBe('');
});

test('a link that is pasted on the start page is opened', () => {
  const folder = new URL('https://meet.example/');
  for (const [typed, url] of [
    ['https://meet.example/team/Standup#config.startWithAudioMuted=true', 'https://meet.example/team/Standup#config.startWithAudioMuted=true'],
    ['http://meet.example/standup', 'https://meet.example/standup'],
    ['Meet.example/standup', 'https://meet.example/standup'],
    ['Join us: <https://other.example/x?jwt=1> at ten', 'https://other.example/x?jwt=1'],
  ] as const) {
    expect(resolveInput(typed, folder)).toBe(url);
  }
});

test('names have at most 1023 bytes, percent-encoded', () => {
  const folder = new URL('https://meet.example/');
  expect(resolveInput('会'.repeat(113), folder)).toBe(`https://meet.example/${'%e4%bc%9a'.repeat(113)}`);
  expect(resolveInput('会'.repeat(114), folder)).toBeNull();
});
