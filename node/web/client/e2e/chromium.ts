import type { LaunchOptions } from 'playwright-core';

/** Returns the options for the Chromium that ATOLL_CHROMIUM names, or else /usr/bin/chromium. */
export function launchOptions(flags: readonly string[]): LaunchOptions {
  return {
    executablePath: process.env['ATOLL_CHROMIUM'] ?? '/usr/bin/chromium',
    headless: true,
    // Muted audio cannot be captured from a tab. A fake output is just as quiet.
    ignoreDefaultArgs: flags.includes('--disable-audio-output') ? ['--mute-audio'] : [],
    args: [
      '--no-sandbox',
      '--autoplay-policy=no-user-gesture-required',
      '--disable-features=WebRtcHideLocalIpsWithMdns',
      '--disable-renderer-backgrounding',
      '--disable-background-timer-throttling',
      '--disable-backgrounding-occluded-windows',
      ...flags,
    ],
  };
}
