/** What the start page learns of a meeting: that the user was there, and the links to its recordings. */
import { effect } from '@preact/signals';
import { forgetLink, keepLink } from '../rooms/links';
import { noteVisit } from '../rooms/recent';
import type { Meeting } from './meeting';

/** in ms; a recording's link comes before the record of its owner has reached every node */
export const OWNER_DELAY = 1_000;

/** @returns a function that stops it */
export function rememberVisit({ state, room, title, modules, stored }: Meeting): () => void {
  // The owner finds it by the login. A link would also open it for the browser's next user.
  const forgetIfOwned = async (id: string): Promise<void> => {
    if (await stored.owns(id).catch(() => false)) forgetLink(id);
  };
  const stops = [
    effect(() => {
      if (state.inside.value && state.room.value === room) noteVisit(location, title.value, state.encrypted.peek());
    }),
    effect(() => {
      const links = modules.recording.links.all.value;
      // After a reload the links are there before the title.
      if (!state.inside.peek()) return;
      for (const link of links) {
        keepLink({ ...link, title: title.peek() });
        setTimeout(() => void forgetIfOwned(link.id), OWNER_DELAY);
      }
    }),
  ];
  return () => stops.forEach((stop) => stop());
}
