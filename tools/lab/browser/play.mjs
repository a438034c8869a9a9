// node play.mjs EXECUTABLE PROFILE URL SECONDS...: opens a video, seeks to each time, plays it from start to end, and prints what it saw as JSON.
import { basename } from 'node:path';
import { chromium } from './chromium.mjs';
import { firefox } from './firefox.mjs';

const [executable, profile, url, ...times] = process.argv.slice(2);

// This runs in the page.
async function watch(url, times) {
  const video = document.body.appendChild(document.createElement('video'));
  const next = (event) => new Promise((resolve, reject) => {
    video.addEventListener(event, resolve, { once: true });
    video.addEventListener('error', () => reject(new Error(`at ${video.currentTime} s: ${video.error.message}`)), { once: true });
  });
  const canvas = new OffscreenCanvas(16, 16).getContext('2d');
  const seek = async (seconds) => {
    const began = performance.now();
    video.currentTime = seconds;
    await next('seeked');
    const milliseconds = performance.now() - began;
    // The new frame may be presented after the event.
    await new Promise((resolve) => setTimeout(resolve, 200));
    canvas.drawImage(video, 0, 0, 16, 16);
    return { milliseconds, position: video.currentTime, colour: [...canvas.getImageData(8, 3, 1, 1).data.slice(0, 3)] };
  };
  video.src = url;
  await next('loadeddata');
  const seen = { duration: video.duration, seeks: [] };
  for (const seconds of times) seen.seeks.push(await seek(seconds));
  await seek(0);
  video.playbackRate = 4;
  await Promise.all([next('ended'), video.play()]);
  return { ...seen, ended: video.currentTime };
}

const launch = basename(executable).startsWith('firefox') ? firefox : chromium;
const browser = await launch({ executable, args: [], profile, scripts: [], secure: [], viewport: { width: 640, height: 360 } });
try {
  const page = await browser.open(() => {});
  // A canvas can read only a video of the page's origin.
  await page.goto(new URL('/', url).href, 60_000);
  console.log(JSON.stringify(await page.eval(`(${watch})(${JSON.stringify(url)}, [${times}])`)));
} finally {
  await browser.close();
}
process.exit();
