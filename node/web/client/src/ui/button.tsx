import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icons';

interface Button {
  /** data-testid */
  name: string;
  /** for screen readers, if the text alone does not say what the button applies to */
  label?: string;
  onClick(): unknown;
}

/** A compact button for panels and lists. Without `onClick`, it submits its form. */
export function Button({ name, label, primary = false, onClick, children }: Partial<Button> & { name: string; primary?: boolean; children: ComponentChildren }) {
  return (
    <button type={onClick ? 'button' : 'submit'} class={`${primary ? 'primary' : 'secondary'} compact`} data-testid={name} aria-label={label} onClick={onClick}>
      {children}
    </button>
  );
}

export function IconButton({ name, label, icon, onClick }: Required<Button> & { icon: IconName }) {
  return (
    <button type="button" class="plain" data-testid={name} aria-label={label} title={label} onClick={onClick}>
      <Icon name={icon} />
    </button>
  );
}
