import { afterEach, expect, test, vi } from 'vitest';
import { changes, type Device } from '../src/media/devicelist';
import { Devices } from '../src/media/devices';

/** A phone's cameras: it opens the first one that faces the requested way. */
const CAMERAS = [{ deviceId: 'front', facingMode: 'user' }, { deviceId: 'front-wide', facingMode: 'user' }, { deviceId: 'back', facingMode: 'environment' }];

/** Stands in for a browser. @param errors names of what it answers for each device, '' when it has that */
function browser(errors: { audio: string; video: string }, cameras = CAMERAS): void {
  const track = (kind: string, settings = { deviceId: 'microphone' }) => ({ kind, label: settings.deviceId, muted: false, stop: () => undefined, getSettings: () => settings });
  const camera = ({ deviceId, facingMode }: { deviceId?: { exact: string }; facingMode?: { exact?: string } }) => {
    const found = cameras.find((one) => one.deviceId === (deviceId?.exact ?? one.deviceId) && one.facingMode === (facingMode?.exact ?? one.facingMode));
    if (!found) throw new DOMException('', 'OverconstrainedError');
    return track('video', found);
  };
  vi.stubGlobal('navigator', {
    mediaDevices: {
      getUserMedia: async ({ audio, video }: MediaStreamConstraints) => {
        const error = (audio && errors.audio) || (video && errors.video);
        if (error) throw new DOMException('', error);
        const tracks = [...(audio ? [track('audio')] : []), ...(video ? [camera(video as object)] : [])];
        return { getTracks: () => tracks };
      },
    },
  });
}

const WORKING = { audio: '', video: '' };
const replaced = vi.fn();
const create = (): Devices => new Devices({ height: 720, stereo: false }, { permits: () => true, captured: () => undefined, replaced });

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
    const devices = create();
    await devices.start();
    expect(devices.problems.value).toEqual([said]);
    expect([devices.microphoneOn.value, devices.cameraOn.value]).toEqual([false, false]);
  }
});

test('each of them is told with its own cause, until it works or the person has read it', async () => {
  browser({ audio: 'NotAllowedError', video: 'NotReadableError' });
  const devices = create();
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

test('a phone switches between front and back, skipping its other front camera', async () => {
  browser(WORKING);
  const devices = create();
  await devices.start();
  const ids = CAMERAS.map(({ deviceId }) => deviceId);
  await devices.switchCamera(ids);
  expect([devices.camera.value?.label, devices.facing.value]).toEqual(['back', 'environment']);
  await devices.setCamera(false);
  await devices.setCamera(true);
  expect(devices.camera.value?.label).toBe('back');
  await devices.switchCamera(ids);
  expect(devices.camera.value?.label).toBe('front');
});

test('without a back camera, switching goes to the next one', async () => {
  browser(WORKING, CAMERAS.slice(0, 2));
  const devices = create();
  await devices.start();
  await devices.switchCamera(['front', 'front-wide']);
  expect(devices.camera.value?.label).toBe('front-wide');
});

test('a lost camera is replaced once; a replacement that is lost at once turns the camera off', async () => {
  browser(WORKING);
  const devices = create();
  await devices.choose('camera', 'back');
  await devices.start();
  const lose = async (): Promise<void> => {
    devices.camera.value!.onended!(new Event('ended'));
    await devices.recover();
  };
  browser(WORKING, CAMERAS.slice(0, 2));
  await lose();
  expect(replaced.mock.calls).toEqual([['camera', 'front']]);
  await lose();
  expect([devices.camera.value, devices.cameraOn.value]).toEqual([null, false]);
  expect(devices.problems.value).toEqual([expect.stringContaining('Camera: disconnected.')]);
});

test('a lost microphone that was muted stays muted', async () => {
  browser(WORKING);
  const devices = create();
  await devices.start();
  await devices.setMicrophone(false);
  const lost = devices.microphone.value!;
  devices.disconnected('microphone', 'microphone');
  await devices.recover();
  expect([devices.microphone.value === lost, devices.microphone.value?.enabled]).toEqual([false, false]);
});

test('only connecting and disconnecting changes the list, not a permission', () => {
  const device = (kind: Device['kind'], id: string, label = id): Device => ({ kind, id, label, group: '' });
  const laptop = [device('microphone', 'default'), device('microphone', 'built-in'), device('speaker', 'built-in')];
  const headset = [device('microphone', 'headset'), device('speaker', 'headset')];
  const none = { added: [], removed: [] };
  expect(changes(laptop, [...laptop, ...headset])).toEqual({ added: headset, removed: [] });
  expect(changes([...laptop, ...headset], laptop)).toEqual({ added: [], removed: headset });
  expect(changes(laptop, [...laptop, device('camera', 'usb')]).added).toHaveLength(1);
  expect(changes([], laptop)).toEqual(none);
  expect(changes([device('microphone', '', '')], laptop)).toEqual(none);
  expect(changes(laptop, [device('microphone', '', '')])).toEqual(none);
  expect(changes([...laptop, device('camera', '', '')], [...laptop, device('camera', 'usb')])).toEqual(none);
});

test('turning off and leaving do not wait for an unanswered prompt', async () => {
  browser(WORKING);
  for (const turnOff of [(devices: Devices) => devices.setCamera(false), (devices: Devices) => devices.stop()]) {
    const devices = create();
    await devices.setCamera(true);
    const stop = vi.spyOn(devices.camera.value!, 'stop');
    vi.spyOn(navigator.mediaDevices, 'getUserMedia').mockReturnValueOnce(new Promise(() => undefined));
    void devices.setMicrophone(true);
    await Promise.resolve();
    void turnOff(devices);
    expect([devices.camera.value, stop.mock.calls.length]).toEqual([null, 1]);
  }
});
