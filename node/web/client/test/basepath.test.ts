import { expect, test } from 'vitest';
import { baseOf, underBase, pathAtOtherNode } from '../src/settings/basepath';

const at = (url: string) => new URL(url);

test('the URL of config.js gives the base path', () => {
  for (const [page, script, folder] of [
    ['https://a.example/', 'https://a.example/config.js', 'https://a.example/'],
    ['https://a.example/standup/', 'https://a.example/config.js', 'https://a.example/'],
    ['https://a.example/meet/', 'https://a.example/meet/config.js', 'https://a.example/meet/'],
    ['https://a.example/meet/standup', 'https://a.example/meet/config.js', 'https://a.example/meet/'],
    ['https://a.example/standup', 'https://elsewhere.example/x/config.js', 'https://a.example/'],
    ['https://a.example/standup', 'https://a.example/static/config.js', 'https://a.example/'],
    ['https://a.example/standup', '', 'https://a.example/'],
  ] as const) {
    expect(baseOf(at(page), script).href).toBe(folder);
  }
});

test('URLs on the same host are put below the base path, whether or not a proxy reported it', () => {
  const folder = at('https://a.example/meet/');
  expect(underBase(folder, 'xmpp-websocket')).toBe('https://a.example/meet/xmpp-websocket');
  expect(underBase(folder, 'wss://a.example/xmpp-websocket?x=/y')).toBe('wss://a.example/meet/xmpp-websocket?x=/y');
  expect(underBase(folder, 'wss://a.example/meet/xmpp-websocket')).toBe('wss://a.example/meet/xmpp-websocket');
  expect(underBase(folder, 'wss://b.example/xmpp-websocket')).toBe('wss://b.example/xmpp-websocket');
  expect(underBase(at('https://a.example/'), 'wss://a.example/xmpp-websocket')).toBe('wss://a.example/xmpp-websocket');
});

test('at another node the room has the same tenant, and not the path of this site', () => {
  expect(pathAtOtherNode(at('https://a.example/meet/'), at('https://a.example/meet/standup'), false)).toBe('/standup');
  expect(pathAtOtherNode(at('https://a.example/meet/team/'), at('https://a.example/meet/team/standup'), true)).toBe('/team/standup');
  expect(pathAtOtherNode(at('https://a.example/'), at('https://a.example/standup/'), false)).toBe('/standup/');
});
