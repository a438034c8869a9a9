/** The devices that the browser lists, and how that list changes. */
import { signal } from '@preact/signals';

export type DeviceKind = 'microphone' | 'camera' | 'speaker';

export interface Device {
  readonly kind: DeviceKind;
  readonly id: string;
  /** '' until a permission is granted */
  readonly label: string;
  /** the same for the microphone and the speaker of one headset */
  readonly group: string;
}

export interface Changes {
  readonly added: readonly Device[];
  readonly removed: readonly Device[];
}

const KINDS: Readonly<Record<MediaDeviceKind, DeviceKind>> = { audioinput: 'microphone', videoinput: 'camera', audiooutput: 'speaker' };
/** Chromium lists the system's choices under these ids, in addition to the devices themselves. */
const ALIASES = ['default', 'communications'];

/** Devices that only appear or disappear with a permission are not changes. */
export function changes(before: readonly Device[], after: readonly Device[]): Changes {
  const onlyIn = (list: readonly Device[], other: readonly Device[]): Device[] =>
    list.filter(({ kind, id, label }) => {
      const peers = other.filter((device) => device.kind === kind);
      const comparable = peers.length === 0 ? other.some((device) => device.label !== '') && kind !== 'speaker' : peers.some((device) => device.label !== '');
      return comparable && label !== '' && !ALIASES.includes(id) && !peers.some((device) => device.id === id);
    });
  return { added: onlyIn(after, before), removed: onlyIn(before, after) };
}

export class DeviceList {
  readonly all = signal<readonly Device[]>([]);

  /** @param changed is called when devices were connected or disconnected */
  constructor(private readonly changed: (changes: Changes) => void) {
    navigator.mediaDevices?.addEventListener('devicechange', () => void this.refresh());
    void this.refresh();
  }

  of(kind: DeviceKind): Device[] {
    return this.all.value.filter((device) => device.kind === kind && device.id !== '');
  }

  async refresh(): Promise<void> {
    const listed = (await navigator.mediaDevices?.enumerateDevices().catch(() => [])) ?? [];
    const before = this.all.peek();
    this.all.value = listed.map(({ kind, deviceId, label, groupId }) => ({ kind: KINDS[kind], id: deviceId, label, group: groupId }));
    this.changed(changes(before, this.all.peek()));
  }
}
