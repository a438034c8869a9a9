/**
 * Explains to the user why media never connected.
 * @param offered whether the server offered TURN relays
 * @param reached whether the browser gathered a relay candidate
 */
import { t } from '../settings/language';
export function explainUnreachable(offered: boolean, reached: boolean): string {
  if (reached) return t("No audio or video: the connection fails even through the server's relay (TURN).");
  return offered
    ? t("No audio or video: your network seems to block UDP, and none of the server's relays (TURN) can be reached.")
    : t('No audio or video: your network seems to block UDP, and this server offers no relay (TURN).');
}
