/** Initials, shown when there is no video. */
const TINTS = 8;
/** Two Arabic initials would join to a word. */
const NON_JOINER = '\u200c';

export function Avatar({ name, endpoint }: { name: string; endpoint: string }) {
  return (
    <div class="avatar" style={{ '--tint': `var(--tint-${tintOf(endpoint)})` }} aria-hidden="true">
      {initials(name)}
    </div>
  );
}

/** Remarks in brackets are skipped, as in "Ann Ray (7b)". A name without letters or digits gives its first character. */
export function initials(name: string): string {
  if (name.startsWith('☎')) return '☎\ufe0e'; // a telephone caller, and not as an emoji
  const named = name.replace(/[([{（].*?[)\]}）]/g, ' ').split(/\s+/).flatMap((word) => /[\p{L}\p{N}].*/u.exec(word) ?? []);
  const words = named.length > 0 ? named : (/[\p{L}\p{N}]/u.exec(name) ?? /\S/u.exec(name) ?? []);
  const letters = words.length > 1 ? [words[0]!, words.at(-1)!] : words;
  return letters.map((word) => [...word][0]!.toUpperCase()).join(/\p{sc=Arabic}/u.test(name) ? NON_JOINER : '') || '?';
}

/** A participant keeps the same colour throughout the meeting. */
function tintOf(endpoint: string): number {
  return (parseInt(endpoint.slice(0, 6), 16) || 0) % TINTS;
}
