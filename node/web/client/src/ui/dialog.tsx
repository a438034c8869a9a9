/** A modal dialog. It is open for as long as it is mounted. */
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { useBack } from './back';
import { releaseTool } from './keys';

interface Dialog {
  title: string;
  /** CSS class */
  name?: string;
  onClose(): void;
  /** whether the browser's Back button closes the dialog */
  backCloses?: boolean;
  children: ComponentChildren;
}

export function Dialog({ title, name = '', onClose, backCloses = true, children }: Dialog) {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useBack(backCloses, onClose);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    // Closing returns focus to the element that opened the dialog. Unmounting alone does not.
    return () => dialog?.close();
  }, []);
  const closed = (): void => {
    if (!document.activeElement?.matches(':focus-visible')) releaseTool();
    onClose();
  };
  return (
    <dialog ref={element} class={`card ${name}`} aria-labelledby={id} onClose={closed}>
      <h2 id={id}>{title}</h2>
      {children}
    </dialog>
  );
}
