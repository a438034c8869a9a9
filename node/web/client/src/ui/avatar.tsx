/** Initials, shown when there is no video. */
const TINTS = 8;

export function Avatar({ name, endpoint }: { name: string; endpoint: string }) {
  return (
    <div class="avatar" style={{ '--tint': `var(--tint-${tintOf(endpoint)})` }} aria-hidden="true">
      {initials(name)}
    </div>
  );
}

function initials(name: string): string {
  const words = name.trim().split(/\s+/).filter(Boolean);
  const letters = words.length > 1 ? [words[0]!, words.at(-1)!] : words;
  return letters.map((word) => [...word][0]!.toUpperCase()).join('') || '?';
}

/** A participant keeps the same colour throughout the meeting. */
function tintOf(endpoint: string): number {
  return (parseInt(endpoint.slice(0, 6), 16) || 0) % TINTS;
}
