import type { RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

/** Focuses an element when its screen appears, because the previously focused element is gone. */
export function useAutofocus<T extends HTMLElement>(first = true): RefObject<T | null> {
  const element = useRef<T>(null);
  useEffect(() => {
    if (first) element.current?.focus();
  }, []);
  return element;
}
