/** The form of a room's settings. It keeps only what the user has edited, so that saving never undoes somebody else's change. */
import { CONTROLS, type Access, type Controls, type RoomSettings } from './model';

export interface Fields extends Controls {
  readonly title: string;
  readonly name: string;
  readonly access: Access;
  /** as typed or pasted; the node finds the people in each line */
  readonly coHosts: string;
  readonly recordingsNeedLogin: boolean;
  /** the local day at whose end the room expires, '' for never */
  readonly lastDay: string;
}

export function fieldsOf({ title, name, access, co_hosts, controls, recordings_need_login, expires }: RoomSettings): Fields {
  const lastDay = expires === null ? '' : localDay(new Date(Date.parse(expires) - 1));
  return { title, name, access, coHosts: co_hosts.join('\n'), recordingsNeedLogin: recordings_need_login, lastDay, ...controls };
}

/** Returns what to send, which is empty if the edits change nothing. */
export function changeOf(room: RoomSettings, edits: Partial<Fields>): Partial<RoomSettings> {
  const [before, after] = [fieldsOf(room), { ...fieldsOf(room), ...edits }];
  const changed = (field: keyof Fields): boolean => before[field] !== after[field];
  return {
    ...(changed('title') && { title: after.title.trim() }),
    ...(changed('name') && { name: after.name.trim() }),
    ...(changed('access') && { access: after.access }),
    ...(changed('coHosts') && { co_hosts: after.coHosts.split('\n').map((handle) => handle.trim()).filter(Boolean) }),
    ...(changed('recordingsNeedLogin') && { recordings_need_login: after.recordingsNeedLogin }),
    ...(changed('lastDay') && { expires: after.lastDay === '' ? null : new Date(`${after.lastDay}T24:00`).toISOString() }),
    ...(CONTROLS.some(changed) && { controls: Object.fromEntries(CONTROLS.map((control) => [control, after[control]])) as Controls }),
  };
}

/** Returns the value of a date input. */
export function localDay(time: Date): string {
  return [time.getFullYear(), time.getMonth() + 1, time.getDate()].map((part) => String(part).padStart(2, '0')).join('-');
}
