/** How the user sees captions, and a moderator's typists and captioner's URL. */
import { useId, useState } from 'preact/hooks';
import type { CaptionSession } from '../captions/session';
import type { Meeting } from '../meeting/meeting';
import type { CaptionAction } from '../modules/captions';
import { linkBase, roomInUrl } from '../settings/address';
import { base } from '../settings/basepath';
import { t } from '../settings/language';
import { nameOrDefault } from '../state/names';
import type { State } from '../state/state';
import { string } from '../xmpp/json';
import { Button } from './button';
import { DisplaySettings } from './captiontranscript';
import { confirm } from './confirm';
import { CopyLink } from './copylink';
import { Dialog } from './dialog';
import { Problem } from './problem';

type Request = (action: CaptionAction, id?: string) => Promise<void>;

/** The node's limit. */
const MAX_TYPISTS = 8;

export function CaptionSettings({
  meeting,
  session,
  onClose,
}: {
  meeting: Meeting;
  session: CaptionSession;
  onClose: () => void;
}) {
  const { state, modules } = meeting;
  const [failed, setFailed] = useState(false);
  const request: Request = async (action, id) => setFailed(!(await modules.captions.request(action, id)));
  return (
    <Dialog title={t('Caption settings')} name="caption-settings" onClose={onClose}>
      <DisplaySettings />
      {state.moderator.value && (
        <fieldset>
          <legend>{t('Typed captions')}</legend>
          <Typists state={state} typists={session.typists.value} request={request} />
          {!state.encrypted.value && !modules.breakout.away.value && (
            <CaptionerLink meeting={meeting} request={request} />
          )}
        </fieldset>
      )}
      <Problem text={failed ? t('That was not possible.') : ''} />
      <button type="button" class="secondary" data-testid="caption-settings-done" onClick={onClose}>
        {t('Close')}
      </button>
    </Dialog>
  );
}

function Typists({ state, typists, request }: { state: State; typists: readonly string[]; request: Request }) {
  const id = useId();
  const [picked, pick] = useState('');
  const nameOf = (endpoint: string): string =>
    `${nameOrDefault(state.name(endpoint), endpoint)} ${state.badge(state.named(endpoint)).tag}`.trim();
  const everybody = [state.endpoint.value, ...state.participants.value.map((other) => other.id)];
  const candidates = typists.length < MAX_TYPISTS ? everybody.filter((endpoint) => !typists.includes(endpoint)) : [];
  const chosen = candidates.includes(picked) ? picked : candidates[0];
  return (
    <>
      {typists.map((endpoint) => (
        <div key={endpoint} class="heading" data-testid="typist" data-of={endpoint}>
          <bdi class="name">{nameOf(endpoint)}</bdi>
          <Button
            name="typist-dismiss"
            label={`${t('Remove')}: ${nameOf(endpoint)}`}
            onClick={() => request('dismiss', endpoint)}
          >
            {t('Remove')}
          </Button>
        </div>
      ))}
      {chosen !== undefined && (
        <div>
          <label for={id}>{t('A participant who types captions')}</label>
          <div class="heading">
            <select
              id={id}
              data-testid="typist-choice"
              value={chosen}
              onChange={({ currentTarget }) => pick(currentTarget.value)}
            >
              {candidates.map((endpoint) => (
                <option key={endpoint} value={endpoint}>
                  {nameOf(endpoint)}
                </option>
              ))}
            </select>
            <Button name="typist-appoint" onClick={() => request('appoint', chosen)}>
              {t('Appoint')}
            </Button>
          </div>
        </div>
      )}
    </>
  );
}

function CaptionerLink({ meeting: { config, roomNode, modules }, request }: { meeting: Meeting; request: Request }) {
  const { captioner, key } = modules.captions.status.value;
  if (captioner !== true) {
    return (
      <Button name="captioner-create" onClick={() => request('create-key')}>
        {t("Create a URL for a captioner's software")}
      </Button>
    );
  }
  const ending = (action: CaptionAction, label: string) => {
    const text = t('Software with the present URL can no longer send captions.');
    const ask = (): void => confirm({ title: label, text, label, onConfirm: () => void request(action) });
    return (
      <button type="button" class="secondary" data-testid={`captioner-${action}`} onClick={ask}>
        {label}
      </button>
    );
  };
  // Some programs replace the path, so the tenant is in the query too.
  const tenant = config.tenant ? `${base().pathname.split('/').at(-2)}/` : '';
  const url = `${linkBase(base(), config)}closedcaption?id=${tenant}${roomInUrl(roomNode)}&signature=${string(key)}`;
  return (
    <>
      {string(key) === '' ? (
        <p data-testid="captioner-withheld">{t("You stand in for the host, so you do not get the captioner's URL.")}</p>
      ) : (
        <CopyLink name="captioner" label={t("URL for a captioner's software, as for Zoom")} url={url} secret quiet />
      )}
      <div class="row">
        {ending('replace-key', t('Replace'))}
        {ending('revoke-key', t('Remove'))}
      </div>
    </>
  );
}
