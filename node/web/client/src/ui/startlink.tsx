/** A link from a meeting to the start page. */
import type { ComponentChildren } from 'preact';
import type { Meeting } from '../meeting/meeting';
import { base } from '../settings/basepath';
import type { Config } from '../settings/config';

/** @param room the ID of a stored room, for its page */
export function startPage({ tenant }: Config, room = ''): string {
  return new URL(`${tenant ? '..' : '.'}${room === '' ? '' : `#room=${encodeURIComponent(room)}`}`, base()).href;
}

/** Opens the start page as the meeting's user. A link's token is this tab's alone, so it is handed over at this origin. */
export function openStartPage({ config, person }: Meeting, room: string, target: '_blank' | '_self'): void {
  const token = person.token === '' ? '' : `${room === '' ? '#' : '&'}jwt=${encodeURIComponent(JSON.stringify(person.token))}`;
  open(startPage(config, room) + token, target, 'noopener');
}

interface StartLink {
  meeting: Meeting;
  /** data-testid */
  name: string;
  /** the ID of a stored room, whose page opens in a new tab */
  room?: string;
  children: ComponentChildren;
}

/** Its address has no token, because users copy it. */
export function StartLink({ meeting, name, room = '', children }: StartLink) {
  const target = room === '' ? '_self' : '_blank';
  const follow = (event: Event): void => {
    if (meeting.person.token === '') return;
    event.preventDefault();
    openStartPage(meeting, room, target);
  };
  return (
    <a class="secondary" data-testid={name} href={startPage(meeting.config, room)} target={target} onClick={follow}>
      {children}
    </a>
  );
}
