/** Downloads a room's invitation as an iCalendar file. */
import { useState } from 'preact/hooks';
import { download } from '../reports/download';
import { localDay } from '../rooms/draft';
import type { Held } from '../rooms/listing';
import type { StoredRoom } from '../rooms/model';
import { publicTitle } from '../rooms/name';
import { t } from '../settings/language';
import { Check, Field, RequestDialog } from './fields';
import { titleOf } from './roomsummary';

const HOUR = 3_600_000;
const MAX_MINUTES = 24 * 60;
const MAX_WEEKS = 520;

export function CalendarDialog({ held: { item: room, api }, onClose }: { held: Held<StoredRoom>; onClose(): void }) {
  const [form, setForm] = useState(() => {
    const soon = new Date(Date.now() + HOUR);
    return { day: localDay(soon), time: `${String(soon.getHours()).padStart(2, '0')}:00`, minutes: '60', count: '' };
  });
  const [weekly, setWeekly] = useState(false);
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const typed = (field: keyof typeof form) => ({
    'data-testid': `calendar-${field}`,
    value: form[field],
    onInput: ({ currentTarget: { value } }: { currentTarget: { value: string } }) => setForm((earlier) => ({ ...earlier, [field]: value })),
  });
  const save = async (): Promise<void> => {
    const file = await api.calendar(room.id, { start: `${form.day}T${form.time}`, zone, minutes: Number(form.minutes), weekly, count: Number(form.count) });
    download(`${(publicTitle(titleOf(room)) || t('Meeting')).slice(0, 60)}.ics`, file);
  };
  return (
    <RequestDialog title={t('Calendar invitation')} text={t('A file for any calendar, with the link for guests. Times are in {zone}.', { zone })} action={t('Download')} onSubmit={save} onClose={onClose}>
      <div class="pair">
        <Field label={t('Date')}>{(tie) => <input {...tie} {...typed('day')} type="date" max="9999-12-30" required />}</Field>
        <Field label={t('Time')}>{(tie) => <input {...tie} {...typed('time')} type="time" required />}</Field>
      </div>
      <Field label={t('Length in minutes')}>{(tie) => <input {...tie} {...typed('minutes')} type="number" min={1} max={MAX_MINUTES} required />}</Field>
      <Check name="calendar-weekly" label={t('Repeat every week')} on={weekly} onChange={setWeekly} />
      {weekly && <Field label={t('Number of meetings (optional)')}>{(tie) => <input {...tie} {...typed('count')} type="number" min={1} max={MAX_WEEKS} />}</Field>}
    </RequestDialog>
  );
}
