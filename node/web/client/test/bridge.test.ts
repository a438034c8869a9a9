import { expect, test } from 'vitest';
import { readMessage } from '../src/bridge/messages';

test('bridge messages are parsed', () => {
  const read = (value: unknown) => readMessage(JSON.stringify(value));
  expect(read({ colibriClass: 'ServerHello', version: '1' })).toEqual({ class: 'hello' });
  expect(read({ colibriClass: 'DominantSpeakerEndpointChangeEvent', dominantSpeakerEndpoint: 'aaaaaaaa' })).toEqual({
    class: 'dominant',
    endpoint: 'aaaaaaaa',
    silence: false,
  });
  expect(read({ colibriClass: 'SenderSourceConstraints', sourceName: 'a-v0', maxHeight: 360 })).toEqual({
    class: 'constraints',
    source: 'a-v0',
    maxHeight: 360,
  });
  for (const active of [true, false]) {
    expect(read({ colibriClass: 'EndpointConnectivityStatusChangeEvent', endpoint: 'a', active: String(active) })).toEqual({
      class: 'connectivity',
      endpoint: 'a',
      active,
    });
  }
  expect(read({ colibriClass: 'ForwardedSources', forwardedSources: ['a-v0', 3] })).toEqual({
    class: 'forwarded',
    sources: ['a-v0'],
  });
  expect(read({ colibriClass: 'AudioSourcesMap', mappedSources: [{ source: 'a-a0', owner: 'a', ssrc: 5 }] })).toEqual({
    class: 'map',
    kind: 'audio',
    mappings: [{ source: 'a-a0', owner: 'a', ssrc: 5, rtx: 0, videoType: '' }],
  });
});

test('connection statistics are parsed, also those of stock clients', () => {
  const read = (value: unknown) => readMessage(JSON.stringify(value));
  expect(read({ colibriClass: 'ConnectionStats', estimatedDownlinkBandwidth: 2e7 })).toEqual({ class: 'downlink', reduced: [], suspended: [], overloaded: false });
  expect(read({ colibriClass: 'ConnectionStats', estimatedDownlinkBandwidth: 3e5, reducedSources: ['a-v0'], suspendedSources: ['b-v0', 3], nodeOverloaded: true })).toEqual({
    class: 'downlink',
    reduced: ['a-v0'],
    suspended: ['b-v0'],
    overloaded: true,
  });
  const stats = { connectionQuality: 30, packetLoss: { total: 5, upload: 9, download: 1 } };
  const loss = { class: 'loss', endpoint: 'a', loss: 9 };
  expect(read({ colibriClass: 'EndpointStats', from: 'a', ...stats })).toEqual(loss);
  expect(read({ colibriClass: 'EndpointMessage', from: 'a', to: '', msgPayload: { type: 'stats', values: stats } })).toEqual(loss);
  expect(read({ colibriClass: 'EndpointStats', from: 'a', packetLoss: null })).toBeUndefined();
  expect(read({ colibriClass: 'EndpointStats', packetLoss: { upload: 9 } })).toBeUndefined();
  expect(read({ colibriClass: 'EndpointMessage', from: 'a', msgPayload: null })).toBeUndefined();
});

test('what is unknown or malformed is nothing', () => {
  for (const data of ['', '{', 'null', '[]', '{"colibriClass":"New"}', '{"colibriClass":"SenderSourceConstraints"}', 7]) {
    expect(readMessage(data)).toBeUndefined();
  }
});
