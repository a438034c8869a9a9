import { renderToString } from 'preact-render-to-string';
import { expect, test } from 'vitest';
import { Video } from '../src/ui/player';

test('mirrored video is mirrored wherever it is shown', () => {
  const shown = (mirrored: boolean) => renderToString(<Video track={null} mirrored={mirrored} label="" />);
  expect(shown(true)).toContain('transform:scaleX(-1)');
  expect(shown(false)).not.toContain('scaleX');
});
