/** The buttons of a meeting. A pressed microphone or camera button means: muted, off. */
import { ScreenShare } from '../media/screen';
import type { Meeting } from '../meeting/meeting';
import { Icon } from './icons';
import { More } from './more';
import { ReactionsButton } from './reactions';
import { t } from '../settings/language';

export function MicrophoneButton({ meeting: { local: { devices } } }: { meeting: Meeting }) {
  const on = devices.microphoneOn.value;
  return (
    <button
      type="button"
      class="round off-when-pressed"
      data-testid="mute"
      aria-label={t('Mute microphone')}
      title={on ? t('Mute microphone (M)') : t('Unmute microphone (M), or hold the space bar to talk')}
      aria-pressed={!on}
      onClick={() => void devices.setMicrophone(!devices.microphoneOn.value)}
    >
      <Icon name="microphone" off={!on} />
    </button>
  );
}

export function CameraButton({ meeting: { local: { devices } } }: { meeting: Meeting }) {
  const on = devices.cameraOn.value;
  return (
    <button
      type="button"
      class="round off-when-pressed"
      data-testid="camera"
      aria-label={t('Turn camera off')}
      title={on ? t('Turn camera off (V)') : t('Turn camera on (V)')}
      aria-pressed={!on}
      onClick={() => void devices.setCamera(!devices.cameraOn.value)}
    >
      <Icon name="camera" off={!on} />
    </button>
  );
}

/** Shown if there is another camera to switch to. */
export function SwitchCameraButton({ meeting: { local: { devices, list } } }: { meeting: Meeting }) {
  const cameras = list.of('camera').map(({ id }) => id);
  if (cameras.length < 2 || !devices.cameraOn.value) return null;
  return (
    <button type="button" class="round switch-camera" data-testid="switch-camera" aria-label={t('Switch camera')} title={t('Switch camera')} onClick={() => void devices.switchCamera(cameras)}>
      <Icon name="switch" />
    </button>
  );
}

function ScreenButton({ meeting: { local: { screen } } }: { meeting: Meeting }) {
  const sharing = screen.video.value !== null;
  return (
    <button
      type="button"
      class="round"
      data-testid="share"
      aria-label={t('Share screen')}
      title={sharing ? t('Stop sharing') : t('Share screen')}
      aria-pressed={sharing}
      onClick={() => (sharing ? screen.stop() : void screen.start())}
    >
      <Icon name="screen" />
    </button>
  );
}

function HandButton({ meeting }: { meeting: Meeting }) {
  const up = Boolean(meeting.state.hand.value);
  return (
    <button
      type="button"
      class="round"
      data-testid="hand"
      aria-label={t('Raise hand')}
      title={up ? t('Lower hand') : t('Raise hand')}
      aria-pressed={up}
      onClick={() => meeting.raiseHand(!up)}
    >
      <Icon name="hand" />
    </button>
  );
}

interface Controls {
  meeting: Meeting;
  /** the measured RTTs to nearby nodes, as text */
  measured: string;
}

export function Controls({ meeting, measured }: Controls) {
  return (
    <div class="controls">
      <MicrophoneButton meeting={meeting} />
      <CameraButton meeting={meeting} />
      {ScreenShare.supported && <ScreenButton meeting={meeting} />}
      <ReactionsButton meeting={meeting} />
      <HandButton meeting={meeting} />
      <More meeting={meeting} measured={measured} />
      <button
        type="button"
        class="round danger"
        data-testid="leave"
        aria-label={t('Leave')}
        title={t('Leave')}
        onClick={() => void meeting.leave()}
      >
        <Icon name="leave" />
      </button>
    </div>
  );
}
