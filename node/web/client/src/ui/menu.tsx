/** A button that opens a menu of actions. */
import type { ComponentChildren } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import type { Feature } from '../settings/features';
import { Icon, type IconName } from './icons';

export interface Action {
  name: string;
  label: string;
  act(): void;
  danger?: boolean;
  /** drawn before the label */
  sign?: ComponentChildren;
  /** the name by which an embedding site knows the item */
  feature?: Feature;
}

interface Menu {
  label: string;
  actions: readonly Action[];
  /** data-testid of the button */
  name?: string;
  icon?: IconName;
  /** Shows only the icons. The labels remain for screen readers. */
  bare?: boolean;
  /** Draws the button in the colour of danger. */
  danger?: boolean;
  /** of the button */
  id?: string;
}

const MARGIN = 4;

export function Menu({ label, actions, name = 'menu', icon = 'more', bare = false, danger: dangerous = false, id: buttonId }: Menu) {
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const list = useRef<HTMLDivElement>(null);
  const [open, setOpen] = useState(false);

  const items = (): HTMLElement[] => [...(list.current?.querySelectorAll<HTMLElement>('[role=menuitem]') ?? [])];
  const toggled = (event: Event): void => {
    const opened = (event as ToggleEvent).newState === 'open';
    setOpen(opened);
    if (opened) {
      if (button.current && list.current) place(button.current, list.current);
      items()[0]?.focus();
    }
  };
  const close = (): void => {
    list.current?.hidePopover();
    button.current?.focus();
  };
  const key = (event: KeyboardEvent): void => {
    const all = items();
    const at = all.indexOf(document.activeElement as HTMLElement);
    const step = { ArrowDown: at + 1, ArrowRight: at + 1, ArrowUp: at - 1, ArrowLeft: at - 1, Home: 0, End: all.length - 1 }[event.key];
    if (step !== undefined) {
      event.preventDefault();
      all[(step + all.length) % all.length]?.focus();
    } else if (event.key === 'Escape' || event.key === 'Tab') {
      event.preventDefault();
      close();
    }
  };

  return (
    <>
      <button
        ref={button}
        id={buttonId}
        type="button"
        class={`round${dangerous ? ' danger' : ''}`}
        data-testid={name}
        popovertarget={id}
        aria-haspopup="menu"
        aria-expanded={open}
        aria-label={label}
        title={label}
      >
        <Icon name={icon} />
      </button>
      <div ref={list} id={id} popover="auto" class={`menu${bare ? ' bare' : ''}`} role="menu" aria-label={label} onToggle={toggled} onKeyDown={key}>
        {actions.map(({ name, label: what, act, danger, sign, feature }) => (
          <button
            key={name}
            type="button"
            role="menuitem"
            tabIndex={-1}
            class={danger ? 'danger' : ''}
            data-testid={`do-${name}`}
            data-feature={feature}
            title={bare ? what : undefined}
            onClick={() => {
              close();
              act();
            }}
          >
            {sign}
            <span class={bare ? 'hidden' : ''}>{what}</span>
          </button>
        ))}
      </div>
    </>
  );
}

/** Below the middle of the button when there is room, else above it. */
function place(button: HTMLElement, list: HTMLElement): void {
  const at = button.getBoundingClientRect();
  const left = Math.min(Math.max(MARGIN, (at.left + at.right - list.offsetWidth) / 2), innerWidth - list.offsetWidth - MARGIN);
  const below = at.bottom + MARGIN;
  const fits = below + list.offsetHeight <= innerHeight - MARGIN;
  const top = fits ? below : Math.max(MARGIN, at.top - list.offsetHeight - MARGIN);
  list.style.left = `${left}px`;
  list.style.top = `${top}px`;
}
