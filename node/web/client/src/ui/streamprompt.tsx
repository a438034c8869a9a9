import type { Recording } from '../modules/recording';
import { t } from '../settings/language';
import { Prompt } from './prompt';
import { LeftOut } from './recording';

/** A refused address can be corrected without typing it again. It holds a secret, so it is not stored. */
let destination = '';

export function StreamPrompt({ recording, onClose }: { recording: Recording; onClose: () => void }) {
  return (
    <Prompt
      title={t('Start live stream')}
      text={t('Everybody is told. Enter the RTMP address with its key, or the key alone for YouTube.')}
      detail={<LeftOut recording={recording} mode="stream" />}
      label={t('RTMP address or stream key')}
      action={t('Start live stream')}
      initial={destination}
      explain={(typed) =>
        /^(rtmps?:\/\/\S+|[^\s:/]+)$/i.test(typed)
          ? ''
          : t('An address begins with rtmp:// or rtmps://, and has no spaces.')
      }
      onSubmit={(typed) => recording.start('stream', (destination = typed))}
      onClose={onClose}
    />
  );
}
