import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { build, type Rolldown } from 'vite';
import { expect, onTestFinished, test } from 'vitest';
import { Guest, LOOKS, newRoom, SILENT, SOON, useBrowser } from '../guest';
import { freePort, startNode } from '../node';

useBrowser();

/** Debian's is older than the WHIP muxer. `tools/lab/install.sh long` installs this one and the player. */
const FFMPEG = process.env['ATOLL_WHIP_FFMPEG'] ?? '/opt/atoll-lab/ffmpeg/bin/ffmpeg';
const PLAYER = fileURLToPath(new URL('../../../../../tools/lab/player/node_modules/@eyevinn/webrtc-player/dist/main.js', import.meta.url));
const [HUE, TONE] = [120, 1000];

interface Meeting {
  host: Guest;
  room: string;
  /** The origins of the host's node and of the encoder's. */
  near: string;
  far: string;
  /** At the encoder's node. */
  url: string;
  key: string;
}

async function meet(): Promise<Meeting> {
  const mesh = `127.0.0.1:${await freePort()}`;
  const secret = execFileSync(process.env['ATOLL_BIN']!, ['secret'], { encoding: 'utf8' }).trim();
  const start = async (...flags: string[]): Promise<string> => {
    const node = await startNode('--secret', secret, '--node-url', '{origin}', ...flags);
    onTestFinished(node.stop);
    return node.origin;
  };
  const near = await start('--mesh', mesh);
  const far = await start('--mesh', '127.0.0.1:0', '--join', mesh);
  await expect.poll(async () => (await fetch(`${far}/config.js`)).text(), SOON).toContain(near);
  const room = `team/Caf%C3%A9%20${newRoom()}`;
  const host = await Guest.in(room, 'Ann', { site: near, hash: SILENT });
  await host.more('broadcast');
  const url = new URL(await host.page.getByTestId('whip-link').inputValue());
  const key = await host.page.getByTestId('stream-key-link').inputValue();
  await host.click('broadcast-switch');
  await host.click('broadcast-done');
  const hostAt = new URL(url).origin; // the page may have moved to the other node
  const other = hostAt === far ? near : far;
  return { host, room, near: hostAt, far: other, url: `${other}${url.pathname}?name=Studio`, key };
}

function ffmpeg(url: string, key: string, options: string[]): ChildProcess {
  const sources = ['-re', '-f', 'lavfi', '-i', 'color=0x00c000:s=640x360:r=15,noise=alls=20:allf=t', '-re', '-f', 'lavfi', '-i', `sine=${TONE}:r=48000`];
  const codecs = '-c:v libx264 -preset veryfast -tune zerolatency -pix_fmt yuv420p -b:v 500k -g 15 -c:a libopus -ac 2'.split(' ');
  const process = spawn(FFMPEG, ['-loglevel', key === 'wrong' ? 'quiet' : 'error', ...sources, ...codecs, ...options, '-f', 'whip', '-authorization', key, url], { stdio: ['pipe', 'ignore', 'inherit'] });
  onTestFinished(() => void process.kill('SIGKILL'));
  return process;
}

/** Opens an empty page of a node. */
async function blank(site: string): Promise<Guest> {
  const guest = await Guest.at('', { site, room: 'about/health', look: LOOKS[1]! });
  guest.expected = /status of 404/; // it has no icon
  return guest;
}

/** Watches with Eyevinn's player. */
async function watch({ near, url }: Meeting): Promise<Guest> {
  const [bundle] = (await build({ configFile: false, logLevel: 'silent', build: { write: false, lib: { entry: PLAYER, name: 'eyevinn', formats: ['iife'] } } })) as Rolldown.RolldownOutput[];
  const viewer = await blank(near);
  await viewer.page.addScriptTag({ content: bundle!.output[0].code });
  await viewer.page.evaluate(async (path) => {
    type Player = new (options: object) => { load(url: URL): Promise<void> };
    const { WebRTCPlayer } = (window as unknown as { eyevinn: { WebRTCPlayer: Player } }).eyevinn;
    const video = document.body.appendChild(Object.assign(document.createElement('video'), { autoplay: true }));
    const audio = document.body.appendChild(Object.assign(document.createElement('audio'), { autoplay: true })); // where the test listens
    video.onplaying = () => (audio.srcObject = video.srcObject);
    // By default it would ask a public STUN server.
    await new WebRTCPlayer({ video, type: 'whep', iceServers: [] }).load(new URL(path, location.href));
  }, new URL(url).pathname.replace('/whip/', '/whep/'));
  return viewer;
}

test.each([
  ['the baseline profile', ['-profile:v', 'baseline']],
  ['the high profile, as the DTLS client', ['-profile:v', 'high', '-whip_flags', 'dtls_active']],
])('ffmpeg sends %s, and a participant and a foreign player see and hear it at another node', async (_, options) => {
  const meeting = await meet();
  const { host, url, key } = meeting;
  const [refused] = await once(ffmpeg(url, 'wrong', options), 'exit');
  expect(refused).not.toBe(0);

  const began = performance.now();
  const encoder = ffmpeg(url, key, options);
  await host.sees('Studio', HUE);
  console.info(`video at the participant ${Math.round(performance.now() - began)} ms after ffmpeg was started`);
  await host.hears('Studio', TONE);
  const viewer = await watch(meeting);
  await viewer.seesIn('body', HUE);
  await viewer.hearsIn('body', TONE);

  encoder.stdin!.write('q');
  await host.page.locator(host.tile('Studio')).waitFor({ state: 'detached', timeout: 5_000 }); // sooner than a timeout
});

test.each(['VP8', 'H264'])('Chromium sends %s with simulcast and adapts to the feedback', async (codec) => {
  const { host, far, url, key } = await meet();
  const studio = await blank(far);
  await studio.page.evaluate(
    async ({ url, key, codec }) => {
      const stream = await navigator.mediaDevices.getUserMedia({ audio: true, video: true });
      const connection = (window.connection = new RTCPeerConnection({ bundlePolicy: 'max-bundle' }));
      connection.addTransceiver(stream.getAudioTracks()[0]!, { direction: 'sendonly' });
      const sendEncodings = [{ rid: 'high', scaleResolutionDownBy: 1 }, { rid: 'low', scaleResolutionDownBy: 2 }];
      const video = connection.addTransceiver(stream.getVideoTracks()[0]!, { direction: 'sendonly', sendEncodings });
      video.setCodecPreferences(RTCRtpSender.getCapabilities('video')!.codecs.filter(({ mimeType }) => [`video/${codec}`, 'video/rtx'].includes(mimeType)));
      await connection.setLocalDescription();
      const headers = { 'Content-Type': 'application/sdp', Authorization: `Bearer ${key}` };
      const response = await fetch(url, { method: 'POST', headers, body: connection.localDescription!.sdp });
      await connection.setRemoteDescription({ type: 'answer', sdp: await response.text() });
    },
    { url, key, codec },
  );
  await host.sees('Studio', LOOKS[1]!.hue);
  await host.hears('Studio', LOOKS[1]!.tone);
  const height = () => host.page.locator(`${host.tile('Studio')} video`).evaluate((video: HTMLVideoElement) => video.videoHeight);
  await expect.poll(height, SOON).toBe(360);
  await host.page.setViewportSize({ width: 320, height: 240 });
  await expect.poll(height, SOON).toBe(180);
  const estimate = () =>
    studio.page.evaluate(async () => {
      const all = [...(await window.connection.getStats()).values()] as RTCIceCandidatePairStats[];
      return Math.max(...all.map((stats) => stats.availableOutgoingBitrate ?? 0));
    });
  await expect.poll(estimate, SOON).toBeGreaterThan(900_000); // it starts at 300 kbit/s
});
