/** Couples the audio-only mode with our camera: the mode turns the camera off, and turning the camera on ends the mode. */
import type { Signal } from '@preact/signals';
import type { Devices } from '../media/devices';

export function followAudioOnly(audioOnly: Signal<boolean>, devices: Pick<Devices, 'cameraOn' | 'setCamera'>): void {
  audioOnly.subscribe((on) => {
    if (on && devices.cameraOn.value) void devices.setCamera(false);
  });
  devices.cameraOn.subscribe((on) => {
    if (on) audioOnly.value = false;
  });
}
