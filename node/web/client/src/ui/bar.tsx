/** Illustrates a figure that stands beside it as text. @param share from 0 to 1 */
export function Bar({ share }: { share: number }) {
  return <div class="level" style={{ '--level': `${share * 100}%` }} aria-hidden="true" />;
}
