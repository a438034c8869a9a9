/** Devices in the format of the iframe API. Sites name a device by its label, because its id differs for each origin. */
import { effect, untracked } from '@preact/signals';
import type { Device, DeviceKind } from '../media/devicelist';
import type { LocalMedia } from '../media/local';
import type { Lookup } from '../settings/values';
import type { Json } from '../xmpp/json';

const NAMES: Readonly<Record<DeviceKind, string>> = { microphone: 'audioInput', speaker: 'audioOutput', camera: 'videoInput' };
const KINDS = Object.keys(NAMES) as DeviceKind[];

function describe({ kind, id, label, group }: Device): object {
  return { deviceId: id, groupId: group, kind: NAMES[kind].toLowerCase(), label };
}

export function availableDevices({ list }: LocalMedia): object {
  return Object.fromEntries(KINDS.map((kind) => [NAMES[kind], list.of(kind).map(describe)]));
}

export function currentDevices(local: LocalMedia): object {
  const current = (kind: DeviceKind): object | undefined => {
    const id = (kind === 'speaker' ? undefined : local.devices[kind].value?.getSettings().deviceId) ?? local.chosen(kind);
    const all = local.list.of(kind);
    const device = all.find((one) => one.id === id) ?? all[0];
    return device && describe(device);
  };
  return Object.fromEntries(KINDS.map((kind) => [NAMES[kind], current(kind)]));
}

/** @returns whether the device exists */
export function setDevice(local: LocalMedia, { kind, label, id }: Json): boolean {
  const device = local.list.all.peek().find((one) => NAMES[one.kind].toLowerCase() === kind && (label ? one.label === label : one.id === id));
  if (device && local.chosen(device.kind) !== device.id) local.choose(device.kind, device.id);
  return device !== undefined;
}

/** Chooses the devices that the frame's link names, as soon as the browser reveals their labels. */
export function chooseLinkedDevices(local: LocalMedia, link: Lookup): () => void {
  let wanted = Object.values(NAMES).map((name) => ({ kind: name.toLowerCase(), label: link(`devices.${name}`) })).filter(({ label }) => label);
  return effect(() => {
    if (local.list.all.value.length > 0) wanted = untracked(() => wanted.filter((device) => !setDevice(local, device)));
  });
}
