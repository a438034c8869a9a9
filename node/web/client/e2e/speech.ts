/** A speech server that recognises the tones of the tests' people. */
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { LOOKS } from './guest';
import { serve } from './server';

export interface SpeechServer {
  /** a node's flags */
  readonly flags: string[];
  /** each answer is the tone and a count, such as `440 3` */
  readonly answers: { text: string; language: string; bytes: number }[];
  failing: boolean;
}

const SAMPLE_RATE = 16_000;
const WAV_HEADER = 44;

/** @param region the only one whose nodes use the server, '' for all */
export async function startSpeechServer(region = ''): Promise<SpeechServer> {
  const recognise = async (body: Buffer, type = ''): Promise<string> => {
    const form = await new Response(new Uint8Array(body), { headers: { 'Content-Type': type } }).formData();
    const tone = toneOf(new Int16Array((await (form.get('file') as Blob).arrayBuffer()).slice(WAV_HEADER)));
    const text = `${tone} ${speech.answers.length}`;
    speech.answers.push({ text, language: form.get('language') as string, bytes: body.length });
    return JSON.stringify({ text });
  };
  const { origin, stop } = await serve((request, response) => {
    void buffer(request).then(async (body) => {
      if (speech.failing) response.writeHead(500).end();
      else response.end(await recognise(body, request.headers['content-type']));
    });
  });
  onTestFinished(stop);
  const speech: SpeechServer = {
    flags: ['--speech-url', `${region && `${region}=`}${origin}/v1/audio/transcriptions`],
    answers: [],
    failing: false,
  };
  return speech;
}

/** Returns the tone with the most energy. Short windows bear the jumps of phase that lost packets cause. */
function toneOf(samples: Int16Array): number {
  const WINDOW = 320;
  const energy = (tone: number): number => {
    let [sum, re, im] = [0, 0, 0];
    samples.forEach((sample, index) => {
      re += sample * Math.cos((2 * Math.PI * tone * index) / SAMPLE_RATE);
      im += sample * Math.sin((2 * Math.PI * tone * index) / SAMPLE_RATE);
      if (index % WINDOW === 0) [sum, re, im] = [sum + re * re + im * im, 0, 0];
    });
    return sum;
  };
  return LOOKS.map(({ tone }) => tone).toSorted((a, b) => energy(b) - energy(a))[0]!;
}
