/** The invitation link. */
import type { Meeting } from '../meeting/meeting';
import { meetingLink } from '../settings/address';
import { base } from '../settings/basepath';
import { t } from '../settings/language';
import { withSecret } from '../settings/secret';
import { IconButton } from './button';
import { CopyLink } from './copylink';
import { DialInOffer } from './dialinoffer';

/** Shown while the user is alone. */
export function Invite({ meeting, onClose }: { meeting: Meeting; onClose(): void }) {
  const close = (): void => {
    onClose();
    // The link is also in that panel.
    document.getElementById('people-button')?.focus();
  };
  return (
    <section class="invite" aria-labelledby="invite-title">
      <div class="heading">
        <h2 id="invite-title">{t('You are the only one here')}</h2>
        <IconButton name="invite-close" icon="close" label={t('Close')} onClick={close} />
      </div>
      <InviteLink meeting={meeting} />
    </section>
  );
}

export function InviteLink({ meeting }: { meeting: Meeting }) {
  const { config, encryption } = meeting;
  const link = meetingLink(location, base(), config);
  return (
    <>
      <CopyLink name="invite" feature="invite" label={t('Share this link to invite others:')} url={encryption ? withSecret(link, encryption.secret) : link} />
      <DialInOffer meeting={meeting} />
    </>
  );
}
