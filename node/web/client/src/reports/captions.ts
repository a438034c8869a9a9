/** The transcript as plain text. As in the chat's file, a name ends its line and all that was said is quoted. */
import { speakerName, type Caption } from '../captions/log';
import { t } from '../settings/language';
import { downloadText, heading, introducer, localTime, quoted } from './plaintext';

/** @param logins whether the server has logins */
export function downloadCaptions(title: string, captions: readonly Caption[], logins: boolean): void {
  const now = new Date();
  downloadText('transcript', now, captionsFile(title, captions, logins, now));
}

export function captionsFile(title: string, captions: readonly Caption[], logins: boolean, now: Date): string {
  const person = introducer(captions, logins);
  const entries = captions.flatMap((caption) => {
    const { time, typed, gap, interim, text, mark, from } = caption;
    const who = person({ name: speakerName(caption), mark }, from);
    return [
      [localTime(time), ...(typed ? [`(${t('typed')})`] : []), who].join(' '),
      ...(gap ? [`  ${t('Some speech is missing here.')}`] : quoted(interim ? `${text} …` : text)),
      '',
    ];
  });
  return [...heading(title, now), ...entries].join('\n');
}
