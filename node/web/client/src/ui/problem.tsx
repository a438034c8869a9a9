/** Says what is wrong with a form. Renders nothing for ''. */
export function Problem({ text }: { text: string }) {
  if (text === '') return null;
  return (
    <p role="alert" class="problem" data-testid="problem">
      {text}
    </p>
  );
}
