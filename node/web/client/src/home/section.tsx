import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';
import { explainFailure } from '../rooms/failures';
import type { Listing } from '../rooms/listing';
import type { Role } from '../rooms/model';
import { t } from '../settings/language';
import { Button } from '../ui/button';

/** @param name data-testid */
export function Section({ name, title, children }: { name: string; title: string; children: ComponentChildren }) {
  const id = useId();
  return (
    <section class="card" data-testid={name} aria-labelledby={id}>
      <h2 id={id} tabIndex={-1}>
        {title}
      </h2>
      {children}
    </section>
  );
}

/** Call it before an entry goes, which would take the focus with it. */
export function focusSection(name: string): void {
  document.querySelector<HTMLElement>(`[data-testid=${name}] h2`)?.focus();
}

/** What stands below a list: that it is loading, is empty, has failed, or has more. @param empty '' if something else fills the list */
export function ListEnd<T extends { id: string; role: Role }>({ name, listing, empty }: { name: string; listing: Listing<T>; empty: string }) {
  const state = listing.state.value;
  const none = listing.all.value.length === 0;
  const text = state === 'loading' ? t('Loading …') : state === 'failed' ? explainFailure(listing.failure) : state === 'complete' && none ? empty : '';
  return (
    <>
      <p role="status" class={state === 'failed' ? 'problem' : undefined} data-testid={`${name}-status`} data-state={state}>
        {text}
      </p>
      {state !== 'complete' && !(state === 'loading' && none) && (
        <div class="row">
          <Button name={`${name}-more`} onClick={() => void listing.load()}>
            {state === 'failed' ? t('Try again') : t('Show more')}
          </Button>
        </div>
      )}
    </>
  );
}
