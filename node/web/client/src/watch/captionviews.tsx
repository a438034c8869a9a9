/** A viewer's captions: the lines, the button and the transcript. They are loaded on demand. */
import { linesShown } from '../captions/display';
import { downloadCaptions } from '../reports/captions';
import { t } from '../settings/language';
import { IconButton } from '../ui/button';
import { CaptionAnnouncements, CaptionLines } from '../ui/captionlines';
import { DisplaySettings, Transcript } from '../ui/captiontranscript';
import { Panel } from '../ui/panel';
import type { Viewer } from './viewer';

export function Lines({ viewer: { captions, channel } }: { viewer: Viewer }) {
  const log = captions.log.value;
  if (!log || !channel.stage.value?.captions || !linesShown.value) return null;
  return (
    <>
      <CaptionLines log={log} />
      <CaptionAnnouncements log={log} />
    </>
  );
}

export function CaptionsPanel({ viewer, title, onClose }: { viewer: Viewer; title: string; onClose: () => void }) {
  const captions = viewer.captions.log.value?.all.value ?? [];
  const save = (): void => downloadCaptions(title, captions, false);
  const tools = captions.length > 0 && (
    <IconButton name="transcript-download" icon="download" label={t('Download the transcript')} onClick={save} />
  );
  return (
    <Panel title={t('Captions')} name="captions" onClose={onClose} tools={tools}>
      <div class="caption-tools">
        <DisplaySettings />
      </div>
      <Transcript captions={captions} />
    </Panel>
  );
}
