/** The parts of the home's forms. */
import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';
import { t } from '../settings/language';
import { Dialog } from '../ui/dialog';
import { Problem } from '../ui/problem';
import { useRequest } from './request';

/** @param children makes the input, with the attributes that tie it to the label and the hint */
export function Field({ label, hint = '', children }: { label: string; hint?: string; children(tie: { id: string; 'aria-describedby'?: string }): ComponentChildren }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({ id, ...(hint !== '' && { 'aria-describedby': `${id}-hint` }) })}
      {hint !== '' && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

interface Check {
  /** data-testid */
  name: string;
  label: string;
  on: boolean;
  /** makes it one of a group of radio buttons */
  group?: string;
  onChange(on: boolean): void;
}

export function Check({ name, label, on, group, onChange }: Check) {
  const shared = { 'data-testid': name, checked: on, onChange: ({ currentTarget }: { currentTarget: HTMLInputElement }) => onChange(currentTarget.checked) };
  return (
    <label class="check">
      {group ? <input type="radio" name={group} {...shared} /> : <input type="checkbox" {...shared} />}
      {label}
    </label>
  );
}

interface RequestDialog {
  title: string;
  text?: string;
  /** of the button that submits */
  action: string;
  /** Draws that button in the colour of danger. */
  danger?: boolean;
  /** If it rejects, the dialog stays and says why. */
  onSubmit(): Promise<unknown>;
  onClose(): void;
  children?: ComponentChildren;
}

/** A dialog that ends with a request to the node. It has no entry in the history, which would get in the way of going to another page. */
export function RequestDialog({ title, text, action, danger = false, onSubmit, onClose, children }: RequestDialog) {
  const { busy, problem, run } = useRequest();
  const submit = (event: Event): void => {
    event.preventDefault();
    run(() => onSubmit().then(onClose));
  };
  // Without an input the dialog focuses its first button, so Enter does no harm.
  return (
    <Dialog title={title} onClose={onClose} backCloses={false}>
      {text && <p>{text}</p>}
      <form class="spaced" onSubmit={submit}>
        {children}
        <Problem text={problem} />
        <div class="row">
          <button type="button" class="secondary" data-testid="confirm-cancel" onClick={onClose}>
            {t('Cancel')}
          </button>
          <button type="submit" class={`primary${danger ? ' danger' : ''}`} data-testid="confirm" aria-busy={busy}>
            {action}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
