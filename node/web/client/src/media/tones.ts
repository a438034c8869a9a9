/** The page's own sounds, synthesised so that they need no files. */

/** Each sound is a sequence of bell-like notes, in Hz. */
const MELODIES = {
  arrival: [523, 659],
  hand: [784, 1047],
  message: [880],
  recording: [392, 523, 392],
  test: [523, 659, 784, 1047, 784, 659, 523],
} as const;

export type Tone = keyof typeof MELODIES;

const SAMPLE_RATE = 16_000;
/** in seconds */
const NOTE_SPACING = 0.14;
const NOTE_LENGTH = 0.5;
const ATTACK = 0.005;
const DECAY = 0.09;
const AMPLITUDE = 0.2;
const HEADER_SIZE = 44;

/** Returns a sound as a WAV file with one channel of 16 bits. */
export function wave(tone: Tone): ArrayBuffer {
  const notes = MELODIES[tone];
  const samples = Math.round(((notes.length - 1) * NOTE_SPACING + NOTE_LENGTH) * SAMPLE_RATE);
  const file = new DataView(new ArrayBuffer(HEADER_SIZE + 2 * samples));
  const tag = (offset: number, text: string): void => [...text].forEach((letter, index) => file.setUint8(offset + index, letter.charCodeAt(0)));
  tag(0, 'RIFF');
  file.setUint32(4, file.byteLength - 8, true);
  tag(8, 'WAVEfmt ');
  file.setUint32(16, 16, true); // size of the format chunk
  file.setUint16(20, 1, true); // PCM
  file.setUint16(22, 1, true); // channels
  file.setUint32(24, SAMPLE_RATE, true);
  file.setUint32(28, 2 * SAMPLE_RATE, true); // bytes per second
  file.setUint16(32, 2, true); // bytes per sample
  file.setUint16(34, 16, true); // bits per sample
  tag(36, 'data');
  file.setUint32(40, 2 * samples, true);
  for (let index = 0; index < samples; index++) {
    const value = notes.reduce((sum: number, frequency, place) => sum + note(frequency, index / SAMPLE_RATE - place * NOTE_SPACING), 0);
    file.setInt16(HEADER_SIZE + 2 * index, value * AMPLITUDE * 0x7fff, true);
  }
  return file.buffer;
}

function note(frequency: number, time: number): number {
  return time < 0 ? 0 : Math.min(1, time / ATTACK) * Math.exp(-time / DECAY) * Math.sin(2 * Math.PI * frequency * time);
}
