/**
 * The chat as plain text. Nothing that users type can pass for something else: a name is the end of its line, after the
 * marks, and each line of a message is quoted.
 */
import { t } from '../settings/language';
import type { Named } from '../state/marks';
import type { ChatLine } from '../state/state';
import type { StoredMessage } from '../xmpp/chat';
import { downloadText, heading, introducer, localTime, quoted } from './plaintext';

export interface RoomChat {
  readonly main: boolean;
  readonly lines: readonly ChatLine[];
  readonly pins: readonly (StoredMessage & { edited: boolean })[];
}

export function downloadTranscript(title: string, rooms: readonly RoomChat[], logins: boolean): void {
  const now = new Date();
  downloadText('chat', now, transcript(title, rooms, logins, now));
}

/** @param logins whether the server has logins */
export function transcript(title: string, rooms: readonly RoomChat[], logins: boolean, now: Date): string {
  const people = rooms.flatMap(({ lines, pins }) => [...pins, ...lines, ...lines.map(readerOf)]);
  const person = introducer(people, logins);
  const entry = (message: Named & Pick<ChatLine, 'from' | 'time'>, flags: string[], rest: string[]): string[] => [
    [localTime(message.time), ...flags.map((flag) => `(${flag})`), person(message, message.from)].join(' '),
    ...rest,
    '',
  ];
  const line = (one: ChatLine): string[] => {
    const flags = [...(one.private ? [t('private')] : []), ...(one.changed === 'edit' ? [t('edited')] : [])];
    const reader = one.to === '' ? [] : [`  ${t('To: {name}', { name: person(readerOf(one), one.to) })}`];
    return entry(one, flags, [
      ...reader,
      ...(one.body === '' ? [`  ${t('This message was deleted.')}`] : quoted(one.body)),
    ]);
  };
  const sections = rooms.flatMap(({ main, lines, pins }) => [
    ...(main && rooms.length === 1 ? [] : [`== ${main ? t('Main room') : t('Breakout room')} ==`, '']),
    ...pins
      .filter(({ body }) => body !== '')
      .flatMap((pin) => entry(pin, [t('pinned'), ...(pin.edited ? [t('edited')] : [])], quoted(pin.body))),
    ...lines.flatMap(line),
  ]);
  return [...heading(title, now), ...sections].join('\n');
}

function readerOf({ reader, readerMark }: ChatLine): Named {
  return { name: reader, mark: readerMark };
}
