import type { Meeting } from '../meeting/meeting';
import { lazy } from './lazy';

const MeetingDialIn = lazy(async () => (await import('./dialin')).MeetingDialIn);

/** Shows the meeting's number and PIN, if it has any. A telephone cannot take part in an encrypted meeting. */
export function DialInOffer(props: { meeting: Meeting; instead?: boolean }) {
  return props.meeting.config.dialIn && !props.meeting.encryption ? <MeetingDialIn {...props} /> : null;
}
