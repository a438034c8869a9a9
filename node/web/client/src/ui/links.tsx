/** Text with clickable URLs. The text itself stays as it was typed. */

/** Invisible and bidirectional control characters end a URL. */
const ADDRESS = /\bhttps?:\/\/[^\s<>"\u200B-\u200F\u202A-\u202E\u2060-\u2069]+/gi;
/** Punctuation that may follow a URL in a sentence. */
const AFTER = /[.,;:!?'*_~\]}…’”»。，、！？；：）」』】]/;

export function Linked({ text }: { text: string }) {
  const parts = [];
  let done = 0;
  for (const { 0: found, index } of text.matchAll(ADDRESS)) {
    const address = found.slice(0, lengthOf(found));
    if (!URL.canParse(address)) continue;
    parts.push(
      text.slice(done, index),
      <a key={index} href={address} target="_blank" rel="noopener noreferrer" dir="ltr">
        {address}
      </a>,
    );
    done = index + address.length;
  }
  return <>{[...parts, text.slice(done)]}</>;
}

/** Returns the length without trailing punctuation. A closing bracket is kept if the URL contains the opening one. */
function lengthOf(address: string): number {
  let unopened = address.split(')').length - address.split('(').length;
  let end = address.length;
  for (; end > 0; end--) {
    const last = address[end - 1]!;
    if (last === ')' && unopened > 0) unopened--;
    else if (!AFTER.test(last)) break;
  }
  return end;
}
