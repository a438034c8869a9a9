/**
 * Microphone, camera, speaker and the shared screen. A camera that is off is released, so that its light goes out; a
 * muted microphone is kept.
 */
import { computed, signal, type Signal } from '@preact/signals';
import { remember, remembered } from '../settings/storage';
import { causeOf, explainProblems, type Cause } from './problems';
import { t } from '../settings/language';

/** The kinds of device that the user can choose. */
export type DeviceKind = 'microphone' | 'camera' | 'speaker';

const KINDS: Readonly<Record<DeviceKind, MediaDeviceKind>> = {
  microphone: 'audioinput',
  camera: 'videoinput',
  speaker: 'audiooutput',
};

type Track = MediaStreamTrack | null;

export class Devices {
  /** what the user wants */
  readonly microphoneOn = signal(true);
  readonly cameraOn = signal(true);
  /** the captured tracks */
  readonly microphone = signal<Track>(null);
  readonly camera = signal<Track>(null);
  readonly screen = signal<Track>(null);
  /** ids of the chosen devices, '' for the browser's choice */
  readonly chosen: Readonly<Record<DeviceKind, Signal<string>>> = {
    microphone: signal(remembered('microphone')),
    camera: signal(remembered('camera')),
    speaker: signal(remembered('speaker')),
  };
  /** all devices that the browser lists; labels appear once a permission is granted */
  readonly known = signal<readonly MediaDeviceInfo[]>([]);
  /** why a wanted device is unavailable */
  readonly #causes = { camera: signal<Cause | null>(null), microphone: signal<Cause | null>(null) };
  readonly #screenProblem = signal('');
  /** all problems, as messages for the user */
  readonly problems = computed(() => [
    ...explainProblems({ camera: this.#causes.camera.value, microphone: this.#causes.microphone.value }),
    ...(this.#screenProblem.value === '' ? [] : [this.#screenProblem.value]),
  ]);
  #queue: Promise<void> = Promise.resolve();

  constructor(private readonly height: number) {
    if (!navigator.mediaDevices) return;
    navigator.mediaDevices.addEventListener('devicechange', () => void this.#list());
    void this.#list();
  }

  /** Whether the speaker can be chosen here. */
  static get speakers(): boolean {
    return 'setSinkId' in HTMLMediaElement.prototype;
  }

  /** Whether screens can be shared here: phones cannot. */
  static get screens(): boolean {
    return typeof navigator.mediaDevices?.getDisplayMedia === 'function';
  }

  of(kind: DeviceKind): MediaDeviceInfo[] {
    return this.known.value.filter((device) => device.kind === KINDS[kind] && device.deviceId !== '');
  }

  /** Captures the wanted devices with one permission prompt. Never rejects: an unavailable device is turned off. */
  start(): Promise<void> {
    return this.#run(async () => {
      const audio = this.microphoneOn.value && !this.microphone.value;
      const video = this.cameraOn.value && !this.camera.value;
      if (!audio && !video) return;
      if (audio && video) {
        try {
          this.#adopt(await this.#getUserMedia(true, true));
          return;
        } catch {
          // One of the two may still work alone.
        }
      }
      if (audio) await this.#acquire('audio');
      if (video) await this.#acquire('video');
    });
  }

  setMicrophone(on: boolean): Promise<void> {
    this.microphoneOn.value = on;
    return this.#run(async () => {
      const wanted = this.microphoneOn.value;
      if (wanted && !this.microphone.value) await this.#acquire('audio');
      if (this.microphone.value) this.microphone.value.enabled = wanted;
    });
  }

  setCamera(on: boolean): Promise<void> {
    this.cameraOn.value = on;
    return this.#run(async () => {
      const wanted = this.cameraOn.value;
      if (wanted && !this.camera.value) await this.#acquire('video');
      else if (!wanted) this.#release(this.camera);
    });
  }

  /** @param id of the device, '' for the browser's choice */
  choose(kind: DeviceKind, id: string): Promise<void> {
    this.chosen[kind].value = id;
    remember(kind, id);
    if (kind === 'speaker') return Promise.resolve();
    return this.#run(async () => {
      const held = kind === 'camera' ? this.camera : this.microphone;
      if (!held.value) return;
      // Release first: some browsers open only one microphone at a time.
      this.#release(held);
      await this.#acquire(kind === 'camera' ? 'video' : 'audio');
    });
  }

  /** Lets the user pick a screen and shares it. Does nothing if the user cancels. */
  async shareScreen(): Promise<void> {
    if (this.screen.value) return;
    try {
      const stream = await navigator.mediaDevices.getDisplayMedia({ video: { frameRate: { max: 30 } }, audio: false });
      const [track] = stream.getVideoTracks();
      if (!track) return;
      track.contentHint = 'detail';
      track.onended = () => {
        if (this.screen.value === track) this.screen.value = null;
      };
      this.#release(this.screen);
      this.screen.value = track;
      this.#screenProblem.value = '';
    } catch (error) {
      // Browsers report a cancelled picker as NotAllowedError.
      if (nameOf(error) !== 'NotAllowedError') this.#screenProblem.value = t('The screen could not be shared.');
    }
  }

  /** Clears the problems after the user has read them. */
  forgetProblems(): void {
    this.#causes.camera.value = null;
    this.#causes.microphone.value = null;
    this.#screenProblem.value = '';
  }

  stopScreen(): void {
    this.#release(this.screen);
  }

  stop(): void {
    this.stopScreen();
    void this.#run(async () => {
      this.#release(this.microphone);
      this.#release(this.camera);
    });
  }

  #release(held: Signal<Track>): void {
    held.value?.stop();
    held.value = null;
  }

  async #list(): Promise<void> {
    try {
      this.known.value = await navigator.mediaDevices.enumerateDevices();
    } catch {
      this.known.value = [];
    }
  }

  async #acquire(kind: 'audio' | 'video'): Promise<void> {
    try {
      this.#adopt(await this.#getUserMedia(kind === 'audio', kind === 'video'));
    } catch (error) {
      (kind === 'audio' ? this.microphoneOn : this.cameraOn).value = false;
      this.#causes[kind === 'audio' ? 'microphone' : 'camera'].value = causeOf(error);
    }
  }

  #getUserMedia(audio: boolean, video: boolean): Promise<MediaStream> {
    if (!navigator.mediaDevices) throw new DOMException('no media devices', 'SecurityError');
    const { microphone, camera } = this.chosen;
    const device = (id: string): { deviceId?: ConstrainDOMString } => (id === '' ? {} : { deviceId: { ideal: id } });
    return navigator.mediaDevices.getUserMedia({
      audio: audio && {
        ...device(microphone.value),
        echoCancellation: true,
        noiseSuppression: true,
        autoGainControl: true,
      },
      video: video && {
        ...device(camera.value),
        height: { ideal: this.height },
        width: { ideal: Math.round((this.height * 16) / 9) },
        frameRate: { ideal: 30, max: 30 },
      },
    });
  }

  #adopt(stream: MediaStream): void {
    const [audio] = stream.getAudioTracks();
    const [video] = stream.getVideoTracks();
    if (audio) {
      this.#causes.microphone.value = null;
      audio.enabled = this.microphoneOn.value;
      audio.onended = () => {
        if (this.microphone.value !== audio) return;
        this.microphone.value = null;
        this.microphoneOn.value = false;
        this.#causes.microphone.value = 'disconnected';
      };
      this.microphone.value = audio;
    }
    if (video) {
      this.#causes.camera.value = null;
      video.onended = () => {
        if (this.camera.value !== video) return;
        this.camera.value = null;
        this.cameraOn.value = false;
        this.#causes.camera.value = 'disconnected';
      };
      if (this.cameraOn.value) this.camera.value = video;
      else video.stop();
    }
    // The browser reveals device labels only now.
    void this.#list();
  }

  #run(task: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(task).catch((error: unknown) => console.error('devices', error));
    return this.#queue;
  }
}

function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : '';
}
