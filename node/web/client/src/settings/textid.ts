/** Returns the short key that stands for an English text in a shipped catalogue: its 32-bit FNV-1a hash. */
export function textId(english: string): string {
  let hash = 0x811c9dc5;
  for (let i = 0; i < english.length; i++) hash = Math.imul(hash ^ english.charCodeAt(i), 0x01000193);
  return (hash >>> 0).toString(36);
}
