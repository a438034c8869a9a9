/** What the start page learns of a meeting: that the user was there, and the links to its recordings. */
import { effect } from '@preact/signals';
import { keepLink } from '../rooms/links';
import { noteVisit } from '../rooms/recent';
import type { Meeting } from './meeting';

/** @returns a function that stops it */
export function rememberVisit({ state, room, title, modules }: Meeting): () => void {
  const stops = [
    effect(() => {
      if (state.inside.value && state.room.value === room) noteVisit(location, title.value, state.encrypted.peek());
    }),
    effect(() => {
      const links = modules.recording.links.all.value;
      // After a reload the links are there before the title.
      if (state.inside.peek()) for (const link of links) keepLink({ ...link, title: title.peek() });
    }),
  ];
  return () => stops.forEach((stop) => stop());
}
