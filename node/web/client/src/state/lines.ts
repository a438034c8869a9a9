/** Text from other people, without the characters that would move what is around it. */

/** Everything at which an editor may break a line. */
// oxlint-disable-next-line no-control-regex
const LINE_BREAK = /\r\n|[\n\v\f\r\x1C-\x1E\x85\u2028\u2029]/;
/** Control characters but the tab, and those that change the direction of text. */
const CONTROLS = /[^\P{Cc}\t]|\p{Bidi_Control}/gu;

export function plainLines(text: string): string[] {
  return text.split(LINE_BREAK).map((line) => line.replace(CONTROLS, ''));
}

export function oneLine(text: string): string {
  return plainLines(text).join(' ');
}
