import { expect, test } from 'vitest';
import type { Description } from '../src/jingle/offer';
import { withAudioQuality } from '../src/jingle/opus';

test.each([
  [false, ['minptime=10', 'usedtx=1']],
  [true, ['minptime=10', 'stereo=1']],
])('with stereo %s the encoder gets %j', (stereo, parameters) => {
  const offered = { payloads: [{ name: 'opus', parameters: ['minptime=10', 'usedtx=1'] }] } as unknown as Description;
  expect(withAudioQuality(offered, { stereo, bitrate: 0 }).payloads[0]!.parameters).toEqual(parameters);
});
