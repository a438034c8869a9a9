import { afterEach, expect, test, vi } from 'vitest';
import { Devices } from '../src/media/devices';

/** Stands in for a browser. @param errors names of what it answers for each device, '' when it has that */
function browser(errors: { audio: string; video: string }): void {
  const track = (kind: string) => ({ kind, stop: () => undefined });
  vi.stubGlobal('navigator', {
    mediaDevices: {
      addEventListener: () => undefined,
      enumerateDevices: async () => [],
      getUserMedia: async ({ audio, video }: MediaStreamConstraints) => {
        const error = (audio && errors.audio) || (video && errors.video);
        if (error) throw new DOMException('', error);
        return { getAudioTracks: () => (audio ? [track('audio')] : []), getVideoTracks: () => (video ? [track('video')] : []) };
      },
    },
  });
}

afterEach(() => void vi.unstubAllGlobals());

test('a microphone and a camera that are missing or refused are both named, with what to do', async () => {
  for (const [name, said] of [
    ['NotFoundError', 'Camera and microphone: not found. Nobody can see or hear you. Connect one, then turn it on.'],
    [
      'NotAllowedError',
      "Camera and microphone: not allowed by the browser. Nobody can see or hear you. Allow it with the icon in the browser's address bar, then turn it on.",
    ],
  ] as const) {
    browser({ audio: name, video: name });
    const devices = new Devices(720);
    await devices.start();
    expect(devices.problems.value).toEqual([said]);
    expect([devices.microphoneOn.value, devices.cameraOn.value]).toEqual([false, false]);
  }
});

test('each of them is told with its own cause, until it works or the person has read it', async () => {
  browser({ audio: 'NotAllowedError', video: 'NotReadableError' });
  const devices = new Devices(720);
  await devices.start();
  expect(devices.problems.value).toEqual([
    expect.stringMatching(/^Camera: in use by another program\. Nobody can see you\./),
    expect.stringMatching(/^Microphone: not allowed by the browser\. Nobody can hear you\./),
  ]);
  browser({ audio: '', video: 'NotFoundError' });
  await devices.setMicrophone(true);
  await devices.setCamera(true);
  expect(devices.problems.value).toEqual(['Camera: not found. Nobody can see you. Connect one, then turn it on.']);
  devices.forgetProblems();
  expect(devices.problems.value).toEqual([]);
});
