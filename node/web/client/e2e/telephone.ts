/** Telephones that call a node on loopback: baresip, and one of our own whose line is bad. */
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { SOON } from './guest';
import { freePort } from './node';

export const NUMBER = '+493055501234';
/** what a caller plays, in Hz */
export const CALLER_TONE = 900;
const WAV_HEADER = 44;

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'atoll-e2e-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export function toneFile(hertz: number, rate: number, seconds: number): Buffer {
  const samples = Int16Array.from(
    { length: rate * seconds },
    (_, n) => 8000 * Math.sin((2 * Math.PI * hertz * n) / rate),
  );
  const header = Buffer.from('RIFF....WAVEfmt \x10\0\0\0\x01\0\x01\0........\x02\0\x10\0data....', 'latin1');
  header.writeUInt32LE(WAV_HEADER - 8 + samples.byteLength, 4);
  header.writeUInt32LE(rate, 24);
  header.writeUInt32LE(2 * rate, 28);
  header.writeUInt32LE(samples.byteLength, 40);
  return Buffer.concat([header, Buffer.from(samples.buffer)]);
}

/** Returns the amplitude of a tone in each 20 ms, as a share of full scale. */
export function amplitudes(samples: Int16Array, rate: number, hertz: number): number[] {
  const size = rate / 50;
  return Array.from({ length: Math.floor(samples.length / size) }, (_, frame) => {
    let [re, im] = [0, 0];
    samples.subarray(frame * size, (frame + 1) * size).forEach((sample, n) => {
      const windowed = sample * (1 - Math.cos((2 * Math.PI * n) / size));
      re += windowed * Math.cos((2 * Math.PI * hertz * n) / rate);
      im += windowed * Math.sin((2 * Math.PI * hertz * n) / rate);
    });
    return (2 * Math.hypot(re, im)) / size / 32768;
  });
}

export interface Line {
  codec: 'PCMA' | 'PCMU' | 'G722';
  transport?: 'udp' | 'tcp' | 'tls';
  srtp?: boolean;
}

export interface Baresip {
  readonly rate: number;
  press(keys: string): Promise<void>;
  /** Resolves when the node has hung up. */
  dismissed(): Promise<void>;
  /** Hangs up, and returns all that the caller has heard until then. */
  hangUp(): Promise<Int16Array>;
}

/** Resolves when the node has answered. */
export async function callWithBaresip(
  port: number,
  { codec, transport = 'udp', srtp = false }: Line,
): Promise<Baresip> {
  const [folder, rate, keypad] = [temporaryFolder(), codec === 'G722' ? 16_000 : 8000, await freePort()];
  const modules = ['g711', 'g722', 'srtp', 'aufile', 'aubridge', 'sndfile', 'cons'].map((name) => `module ${name}.so`);
  const config = [
    'module_path /usr/lib/baresip/modules',
    ...modules,
    'module_tmp account.so',
    'module_app menu.so',
    `cons_listen 127.0.0.1:${keypad}`,
    `sip_listen 127.0.0.1:${await freePort()}`,
    'net_interface 127.0.0.1',
    `snd_path ${folder}`,
    `audio_source aufile,${folder}/tone.wav`,
    'audio_player aubridge,ear',
    'audio_alert aubridge,bell',
  ];
  writeFileSync(join(folder, 'tone.wav'), toneFile(CALLER_TONE, rate, 100));
  writeFileSync(join(folder, 'config'), `${config.join('\n')}\n`);
  writeFileSync(
    join(folder, 'accounts'),
    `<sip:${NUMBER}@127.0.0.1;transport=${transport}>;regint=0;audio_codecs=${codec}/${rate}/1${srtp ? ';mediaenc=srtp-mand' : ''}\n`,
  );
  const baresip = spawn(
    'stdbuf',
    ['-oL', 'baresip', '-f', folder, '-e', `/dial sip:100@127.0.0.1:${port};transport=${transport}`],
    { stdio: ['ignore', 'pipe', 'pipe'] },
  );
  const keys = createSocket('udp4');
  onTestFinished(() => void (baresip.kill('SIGKILL'), keys.close()));
  let log = '';
  for (const output of [baresip.stdout, baresip.stderr]) output.on('data', (text) => (log += String(text)));
  const logs = (pattern: RegExp): Promise<void> => expect.poll(() => log, SOON).toMatch(pattern);
  await logs(/Call established/);
  if (srtp) await logs(/SRTP is Enabled/);
  return {
    rate,
    press: async (text) => {
      for (const [index, key] of text.split('').entries()) {
        if (index > 0) await new Promise((resolve) => setTimeout(resolve, 250));
        keys.send(key, keypad, '127.0.0.1');
      }
    },
    dismissed: () => logs(/session closed/),
    hangUp: async () => {
      baresip.kill();
      await once(baresip, 'exit');
      const file = readFileSync(
        join(
          folder,
          readdirSync(folder).find((name) => name.endsWith('-dec.wav'))!,
        ),
      );
      return new Int16Array(new Uint8Array(file.subarray(WAV_HEADER)).buffer);
    },
  };
}

export interface BadLine {
  /** when the caller's tone became loud, which it does once a second, in ms since 1970 */
  readonly pulses: number[];
  /** the node's packets as it has sent them, with the amplitude of a tone in each */
  readonly heard: { at: number; amplitude: number }[];
}

/**
 * Calls a room with PCMU. 2 % of the caller's packets are lost, the others are up to 40 ms late, and its clock is 100 ppm fast.
 * The node's packets are taken as they come: it learns nothing of what happens to them.
 * @param tone to listen for, in Hz
 */
export async function callOnBadLine(port: number, room: string, tone: number): Promise<BadLine> {
  const [sip, rtp] = [createSocket('udp4').bind(0, '127.0.0.1'), createSocket('udp4').bind(0, '127.0.0.1')];
  await Promise.all([once(sip, 'listening'), once(rtp, 'listening')]);
  const here = `127.0.0.1:${sip.address().port}`;
  const request = (method: string, to: string, body = ''): void => {
    const head = [
      `${method} sip:100@127.0.0.1:${port} SIP/2.0`,
      `Via: SIP/2.0/UDP ${here};branch=z9hG4bK${method}`,
      `From: <sip:${NUMBER}@${here}>;tag=1`,
      `To: ${to}`,
      `Call-ID: ${here}`,
      `CSeq: 1 ${method}`,
      `Contact: <sip:${here}>`,
      'Max-Forwards: 70',
      `Jitsi-Conference-Room: ${room}`,
      'Content-Type: application/sdp',
      `Content-Length: ${body.length}`,
    ];
    sip.send(`${head.join('\r\n')}\r\n\r\n${body}`, port, '127.0.0.1');
  };
  let answer = '';
  sip.on('message', (message) => (answer = String(message)));
  request(
    'INVITE',
    '<sip:100@127.0.0.1>',
    `v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio ${rtp.address().port} RTP/AVP 0\r\n`,
  );
  await expect.poll(() => answer, SOON).toMatch(/^SIP\/2.0 200/);
  request('ACK', /^To: (.*)/im.exec(answer)![1]!);
  const media = Number(/m=audio (\d+)/.exec(answer)![1]);

  const line: BadLine = { pulses: [], heard: [] };
  const linear = Int16Array.from(
    { length: 256 },
    (_, byte) => (byte & 128 ? 1 : -1) * (((((~byte & 15) << 3) + 132) << ((~byte >> 4) & 7)) - 132),
  );
  rtp.on('message', (packet) => {
    line.heard.push({
      at: Date.now(),
      amplitude: amplitudes(
        Int16Array.from(packet.subarray(12), (byte) => linear[byte]!),
        8000,
        tone,
      )[0]!,
    });
  });
  const nearest = (sample: number): number =>
    linear.reduce(
      (best, value, byte) => (Math.abs(value - sample) < Math.abs(linear[best]! - sample) ? byte : best),
      0,
    );
  const [loud, quiet] = [8000, 800].map((peak) =>
    Buffer.from(
      Array.from({ length: 160 }, (_, n) => nearest(peak * Math.sin((2 * Math.PI * CALLER_TONE * n) / 8000))),
    ),
  );
  const start = Date.now();
  let [sent, open] = [0, true];
  const timer = setInterval(() => {
    for (let due; (due = start + sent * 19.998) <= Date.now(); sent++) {
      const packet = Buffer.concat([
        Buffer.from([0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]),
        sent % 50 < 25 ? loud! : quiet!,
      ]);
      packet.writeUInt16BE(sent % 65536, 2);
      packet.writeUInt32BE(sent * 160, 4);
      if (sent % 50 === 0) line.pulses.push(due);
      if (Math.random() >= 0.02) setTimeout(() => open && rtp.send(packet, media, '127.0.0.1'), Math.random() * 40);
    }
  }, 2);
  onTestFinished(() => {
    open = false;
    clearInterval(timer);
    for (const socket of [sip, rtp]) socket.close();
  });
  return line;
}
