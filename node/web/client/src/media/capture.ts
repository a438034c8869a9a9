/** Calls getUserMedia with the constraints for the chosen devices. */
export type Facing = 'user' | 'environment';

export interface CaptureSettings {
  /** of the video, in pixels */
  height: number;
  /** Captures two channels. The browser's voice processing is then off, because it would mix them down. */
  stereo: boolean;
}

/** A device that is not named is not captured. The id '' leaves the choice to the browser. */
export interface Selection {
  microphone?: string;
  camera?: string;
  facing?: Facing;
}

export function audioProcessing(on: boolean): MediaTrackConstraints {
  return { echoCancellation: on, noiseSuppression: on, autoGainControl: on };
}

/** Falls back to the browser's choice if a selected device does not exist. */
export async function capture(selection: Selection, settings: CaptureSettings): Promise<MediaStream> {
  if (!navigator.mediaDevices) throw new DOMException('no media devices', 'SecurityError');
  try {
    return await navigator.mediaDevices.getUserMedia(constraints(selection, settings, 'exact'));
  } catch (error) {
    // In some browsers OverconstrainedError is not an Error.
    const missing = ['OverconstrainedError', 'NotFoundError'].includes((error as { name: string }).name);
    // With both devices the fallback would also drop the choice that is still valid.
    const single = selection.microphone === undefined || selection.camera === undefined;
    if (!missing || !single || !Object.values(selection).some(Boolean)) throw error;
    return navigator.mediaDevices.getUserMedia(constraints(selection, settings, 'ideal'));
  }
}

/** Chromium ignores an ideal deviceId in favour of the device that its own settings name. */
function constraints({ microphone, camera, facing }: Selection, { height, stereo }: CaptureSettings, match: 'exact' | 'ideal'): MediaStreamConstraints {
  const device = (id: string): MediaTrackConstraints => (id === '' || match === 'ideal' ? {} : { deviceId: { exact: id } });
  return {
    audio: microphone !== undefined && { ...device(microphone), ...audioProcessing(!stereo), ...(stereo ? { channelCount: 2 } : {}) },
    video: camera !== undefined && {
      ...(facing ? { facingMode: { [match]: facing } } : device(camera)),
      height: { ideal: height },
      width: { ideal: Math.round((height * 16) / 9) },
      frameRate: { ideal: 30, max: 30 },
    },
  };
}
