/** The invitation link. */
import { useId, useRef, useState } from 'preact/hooks';
import { meetingLink } from '../settings/address';
import { base } from '../settings/basepath';
import type { Config } from '../settings/config';
import { t } from '../settings/language';

/** Shown while the user is alone. */
export function Invite({ config }: { config: Config }) {
  return (
    <section class="invite" aria-labelledby="invite-title">
      <h2 id="invite-title">{t('You are the only one here')}</h2>
      <InviteLink config={config} />
    </section>
  );
}

export function InviteLink({ config }: { config: Config }) {
  const id = useId();
  const link = useRef<HTMLInputElement>(null);
  const [result, setResult] = useState('');
  const copy = async (): Promise<void> => {
    if (!link.current) return;
    link.current.select();
    setResult((await copied(link.current.value)) ? t('Copied.') : t('The browser blocked copying. The link is selected, so you can copy it yourself.'));
  };
  return (
    <div class="invite-link">
      <label for={id}>{t('Share this link to invite others:')}</label>
      <input id={id} data-testid="invite-link" ref={link} readOnly value={meetingLink(location, base(), config)} />
      <button type="button" class="primary" data-testid="invite-copy" data-feature="invite" onClick={() => void copy()}>
        {t('Copy link')}
      </button>
      <p role="status">{result}</p>
    </div>
  );
}

/** Without TLS there is no Clipboard API, but a page may still copy the selection. */
async function copied(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return document.execCommand('copy');
  }
}
