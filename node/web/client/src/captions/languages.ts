import { endonym } from '../settings/locale';

/** Languages that Whisper's models know, by the codes that its servers take. */
const SPOKEN =
  'af ar az be bg bn bs ca cs cy da de el en es et eu fa fi fr gl he hi hr hu hy id is it ja kk kn ko lt lv mi mk mr ms ne nl no pl pt ro ru sk sl sr sv sw ta th tl tr uk ur vi zh';

/** @param current is among them, whatever it is */
export function spokenLanguages(current: string): { tag: string; name: string }[] {
  return [...new Set([...SPOKEN.split(' '), current])]
    .map((tag) => ({ tag, name: endonym(tag) }))
    .sort((a, b) => a.name.localeCompare(b.name, 'en'));
}
