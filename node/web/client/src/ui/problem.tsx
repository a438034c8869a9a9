import { useEffect, useRef } from 'preact/hooks';

/** Says what is wrong with a form, which may be longer than the screen. Renders nothing for ''. */
export function Problem({ text }: { text: string }) {
  const element = useRef<HTMLParagraphElement>(null);
  useEffect(() => void element.current?.scrollIntoView({ block: 'nearest' }), [text]);
  if (text === '') return null;
  return (
    <p ref={element} role="alert" class="problem" data-testid="problem">
      {text}
    </p>
  );
}
