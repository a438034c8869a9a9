/** Drawn at 24 x 24 in the text's colour; what a button does is said by its label. */
const PATHS = {
  microphone: 'M12 15a3 3 0 0 0 3-3V6a3 3 0 0 0-6 0v6a3 3 0 0 0 3 3Zm-6-3a6 6 0 0 0 12 0M12 18v3',
  camera: 'M3 8a2 2 0 0 1 2-2h8a2 2 0 0 1 2 2v8a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2Zm12 3 6-3v8l-6-3',
  screen: 'M3 5h18v11H3ZM8 20h8M12 13V8m-2.5 2.5L12 8l2.5 2.5',
  chat: 'M4 5h16v11H9l-5 4Z',
  captions: 'M3 5h18v14H3Zm3.5 7h3m3 0h5m-11 3.5h7m3 0h1',
  devices: 'M4 7h9m4 0h3M4 17h3m4 0h9M15 5v4M9 15v4',
  hand: 'M7 13V6.5a1.5 1.5 0 0 1 3 0V11V4.5a1.5 1.5 0 0 1 3 0V11V6a1.5 1.5 0 0 1 3 0v6V9a1.5 1.5 0 0 1 3 0v5a7 7 0 0 1-7 7c-3 0-4.5-1.5-6-4l-2-3.5a1.5 1.5 0 0 1 3-1',
  leave: 'M3 15c5-5 13-5 18 0l-2.5 2.5-3.5-1.5v-2.5a11 11 0 0 0-6 0V16l-3.5 1.5Z',
  send: 'M4 12h15m-6-6 6 6-6 6',
  download: 'M12 4v11m-5-5 5 5 5-5M5 20h14',
  close: 'm6 6 12 12M18 6 6 18',
  lock: 'M6 11h12v9H6Zm2.5 0V8a3.5 3.5 0 0 1 7 0v3',
  more: 'M12 4a1 1 0 1 0 .01 0ZM12 11a1 1 0 1 0 .01 0ZM12 18a1 1 0 1 0 .01 0Z',
  network: 'M12 8a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5ZM6 21a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5Zm12 0a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5ZM10.9 7.7 7.1 16.3m6-8.6 3.8 8.6M8.5 18.5h7',
  star: 'm12 4 2.4 5.2 5.6.7-4.1 3.9 1 5.6L12 16.6l-4.9 2.8 1-5.6L4 9.9l5.6-.7Z',
  people: 'M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7ZM2.5 19.5c.5-3.5 3-5.5 6.5-5.5s6 2 6.5 5.5ZM16 5a3.2 3.2 0 0 1 0 6m2 3.3c2 .8 3.2 2.6 3.5 5.2',
  person: 'M12 12a4 4 0 1 0 0-8 4 4 0 0 0 0 8ZM4 20c.6-3.7 3.6-5.5 8-5.5s7.4 1.8 8 5.5',
  smile: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18ZM8.5 14.5c1.8 2.3 5.2 2.3 7 0M9 9.5v.01M15 9.5v.01',
  speaker: 'M3 5h12v14H3ZM18.5 5H21v2.5h-2.5Zm0 5.75H21v2.5h-2.5Zm0 5.75H21V19h-2.5Z',
  globe: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18ZM3 12h18M12 3c-5 5-5 13 0 18 5-5 5-13 0-18',
  pin: 'M9 4h6l-1 6 3 4H7l3-4Zm3 10v6',
  expand: 'M4 9V4h5m6 0h5v5m0 6v5h-5m-6 0H4v-5',
  up: 'm7 14.5 5-5 5 5',
  check: 'm5 12.5 4.5 4.5L19 7.5',
  previous: 'm14.5 6-6 6 6 6',
  next: 'm9.5 6 6 6-6 6',
  switch: 'M5 11a7 7 0 0 1 12.5-3.5M18 4v4h-4m5 5a7 7 0 0 1-12.5 3.5M6 20v-4h4',
  edit: 'm5 19 1-4L16 5l3 3L9 18Zm9-12 3 3',
  floating: 'M3 5h18v14H3Zm9 7h6v4h-6Z',
  weak: 'M5 19v-3M12 19v-8M19 19V5',
  questions: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18ZM9.5 9.5a2.5 2.5 0 1 1 2.5 2.5v1.5m0 3v.01',
  polls: 'M6 20v-8M12 20V4M18 20V9',
  host: 'M12 3 5 6v5.5c0 4.5 3 7.8 7 9.5 4-1.7 7-5 7-9.5V6Zm-3 9 2.2 2.2L15 10',
  breakout: 'M4 4h6.5v6.5H4Zm9.5 0H20v6.5h-6.5ZM4 13.5h6.5V20H4Zm9.5 0H20V20h-6.5Z',
  timer: 'M12 21a8 8 0 1 0 0-16 8 8 0 0 0 0 16Zm0-12v4l2.5 2M10 2h4',
  recording: 'M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18Zm0-6a3 3 0 1 0 0-6 3 3 0 0 0 0 6Z',
  livestreaming: 'M12 12v.01M8.5 8.5a5 5 0 0 0 0 7m7-7a5 5 0 0 1 0 7M5.6 5.6a9 9 0 0 0 0 12.8M18.4 5.6a9 9 0 0 1 0 12.8',
  calendar: 'M4 6h16v14H4Zm0 5h16M8 3.5V8m8-4.5V8',
  play: 'M8 5.5v13l10.5-6.5Z',
  pause: 'M9 5v14M15 5v14',
  link: 'M10 14a4 4 0 0 0 5.7 0l3-3a4 4 0 0 0-5.7-5.7L12 6.3M14 10a4 4 0 0 0-5.7 0l-3 3a4 4 0 0 0 5.7 5.7l1-1',
} as const;

export type IconName = keyof typeof PATHS;

/** These are mirrored in right-to-left languages. Clocks and media controls are not. */
const DIRECTIONAL: readonly IconName[] = ['send', 'previous', 'next', 'speaker', 'chat'];

export function Icon({ name, off = false }: { name: IconName; off?: boolean }) {
  return (
    <svg class={DIRECTIONAL.includes(name) ? 'icon directional' : 'icon'} viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
      {off && <path d="M4 4l16 16" />}
    </svg>
  );
}
