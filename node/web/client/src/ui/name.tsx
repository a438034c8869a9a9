/** A display name, isolated so that right-to-left text does not affect its surroundings and the name cannot imitate the mark. */
export function Name({ name, mark = '' }: { name: string; mark?: string }) {
  return (
    <>
      <bdi class="name">{name}</bdi>
      {mark !== '' && <> <span class="mark">{mark}</span></>}
    </>
  );
}
