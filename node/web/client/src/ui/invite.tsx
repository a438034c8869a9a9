/** The invitation link. */
import { meetingLink } from '../settings/address';
import { base } from '../settings/basepath';
import type { Config } from '../settings/config';
import { t } from '../settings/language';
import { CopyLink } from './copylink';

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
  return <CopyLink name="invite" feature="invite" label={t('Share this link to invite others:')} url={meetingLink(location, base(), config)} />;
}
