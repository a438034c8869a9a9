/** Finds words in the captions of a recording, whatever their case and accents, also where a phrase goes on in the next caption. */

export interface Line {
  /** in seconds */
  readonly start: number;
  readonly end: number;
  readonly name: string;
  readonly text: string;
}

export interface Match {
  /** the index of the line in which it begins */
  readonly line: number;
  /** the part of that line's text */
  readonly from: number;
  readonly to: number;
  /** where to play from, in seconds */
  readonly time: number;
}

/** Captions have no times for their words. The estimate is by the position in the text, and playback begins this many seconds before it. */
const LEAD = 0.5;
const VARIANTS: Readonly<Record<string, string>> = { ß: 'ss', ς: 'σ', ı: 'i', ł: 'l', '’': "'" };

/** Other scripts' marks stay: they are vowels there. */
function fold(character: string): string {
  const plain = character.normalize('NFKD').toLowerCase();
  return VARIANTS[plain] ?? plain.replace(/[\u0300-\u036f\u064b-\u0652]/g, '');
}

export class Search {
  readonly #folded: string;
  /** for each code unit of #folded, the line and the place in it */
  readonly #lineAt: number[] = [];
  readonly #offsetAt: number[] = [];

  constructor(private readonly lines: readonly Line[]) {
    let folded = '';
    lines.forEach(({ text }, line) => {
      let offset = 0;
      for (const character of `${text} `) {
        folded += fold(character);
        while (this.#lineAt.length < folded.length) {
          this.#lineAt.push(line);
          this.#offsetAt.push(offset);
        }
        offset += character.length;
      }
    });
    this.#folded = folded;
  }

  find(query: string): Match[] {
    const wanted = Array.from(query, fold).join('').trim().replace(/\s+/g, ' ');
    const matches: Match[] = [];
    for (
      let at = this.#folded.indexOf(wanted);
      wanted !== '' && at >= 0;
      at = this.#folded.indexOf(wanted, at + wanted.length)
    ) {
      const [line, from, after] = [this.#lineAt[at]!, this.#offsetAt[at]!, at + wanted.length];
      const { start, end, text } = this.lines[line]!;
      const to = this.#lineAt[after] === line ? this.#offsetAt[after]! : text.length;
      matches.push({ line, from, to, time: Math.max(start, start + ((end - start) * from) / text.length - LEAD) });
    }
    return matches;
  }
}
