/** The list from which moderators choose the video for viewers and recordings. */
import { useId } from 'preact/hooks';
import { cameraOf, screenOf } from '../bridge/messages';
import type { Meeting } from '../meeting/meeting';
import { nameOrDefault } from '../state/names';
import { t } from '../settings/language';

/** stands for a chosen encoder that is not connected */
const ABSENT = '-';

export function SpotlightPicker({ meeting }: { meeting: Meeting }) {
  const id = useId();
  const { spotlight } = meeting.modules;
  if (!spotlight.mayChoose) return null;
  const chosen = spotlight.source.value || (spotlight.encoder.value && ABSENT);
  const all = [...videosOf(meeting), { source: ABSENT, label: spotlight.encoder.value, on: false }];
  const choose = async (select: HTMLSelectElement): Promise<void> => {
    if (!(await spotlight.choose(select.value))) select.value = chosen;
  };
  return (
    <div class="picker spotlight">
      <label for={id}>{t('Video for viewers and recordings')}</label>
      <select id={id} data-testid="spotlight" aria-describedby={`${id}-hint`} value={chosen} onChange={({ currentTarget }) => void choose(currentTarget)}>
        <option value="">{t('Automatic')}</option>
        {all
          .filter(({ source, on }) => on || source === chosen)
          .map(({ source, label, on }) => (
            <option key={source} value={source}>
              {on ? label : t('{label} (no video now)', { label })}
            </option>
          ))}
      </select>
      <p id={`${id}-hint`} class="hint">
        {t('Automatic shows a shared screen, or else the speaker. It also applies while the chosen video is off.')}
      </p>
    </div>
  );
}

function videosOf({ state, local }: Meeting): { source: string; label: string; on: boolean }[] {
  const own = state.endpoint.value;
  return [
    { source: cameraOf(own), label: t('{name} (you)', { name: nameOrDefault(state.displayName.value, own) }), on: local.camera.value !== null },
    { source: screenOf(own), label: t('Your screen'), on: local.screen.video.value !== null },
    ...state.participants.value.flatMap(({ id, name, camera, screen, videoMuted, sharing }) => [
      { source: camera, label: nameOrDefault(name, id), on: !videoMuted },
      { source: screen, label: t("{name}'s screen", { name: nameOrDefault(name, id) }), on: sharing },
    ]),
  ];
}
