/** The camera and microphone preview, next to the prejoin or waiting screen. */
import type { ComponentChildren } from 'preact';
import type { Meeting } from '../meeting/meeting';
import { CameraButton, MicrophoneButton } from './controls';
import { useKeys } from './keys';
import { Level, Pickers } from './pickers';
import { Media } from './player';
import { t } from '../settings/language';

export function Preview({ meeting, children }: { meeting: Meeting; children: ComponentChildren }) {
  const { devices } = meeting;
  useKeys(devices);
  const camera = devices.camera.value;
  return (
    <main class="card before">
      <div class="frame">
        <Media kind="video" track={camera} mirrored label={t('Your video')} />
        {camera === null && <p>{devices.cameraOn.value ? t('Starting the camera …') : t('Your camera is off.')}</p>}
        <div class="row">
          <MicrophoneButton meeting={meeting} />
          <CameraButton meeting={meeting} />
        </div>
      </div>
      {children}
      <div class="pickers">
        <Level devices={devices} />
        <div class="problems" role="status">
          {devices.problems.value.map((problem) => (
            <p key={problem} class="problem">
              {problem}
            </p>
          ))}
        </div>
        <Pickers devices={devices} />
      </div>
    </main>
  );
}
