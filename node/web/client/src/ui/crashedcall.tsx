/** What remains of the meeting screen after an error: everybody's audio, and control of what the user sends. */
import type { Meeting } from '../meeting/meeting';
import { t } from '../settings/language';
import { Boundary } from './crash';
import { CameraButton, MicrophoneButton } from './devicebuttons';
import { closePanel } from './panels';
import { Audio } from './player';

export function CrashedCall({ meeting, retry }: { meeting: Meeting; retry: () => void }) {
  const { state, local } = meeting;
  const inside = state.phase.value === 'joined';
  const back = (): void => {
    // It may be the panel that cannot be rendered.
    closePanel(meeting);
    retry();
  };
  return (
    <>
      {state.participants.value.map(({ id }) => {
        const track = state.trackOf(id, 'audio');
        return track && <Audio key={id} owner={id} track={track} speaker={local.speaker} />;
      })}
      {inside && (
        <>
          <p>{t('You are still in the meeting. Your microphone and camera are as you left them.')}</p>
          <div class="row">
            <Boundary fallback={null}>
              <MicrophoneButton meeting={meeting} />
              <CameraButton meeting={meeting} />
            </Boundary>
            <button
              type="button"
              class="secondary"
              data-testid="leave"
              onClick={() => void meeting.leave().then(retry)}
            >
              {t('Leave')}
            </button>
          </div>
        </>
      )}
      <button type="button" class="secondary" data-testid="crash-retry" onClick={back}>
        {t('Try again')}
      </button>
    </>
  );
}
