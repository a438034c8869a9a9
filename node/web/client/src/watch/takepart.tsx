/** A viewer's ways to take part: the buttons, their panels and the offers above the video. It is loaded on demand. */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { roomInUrl } from '../settings/address';
import { base } from '../settings/basepath';
import { t } from '../settings/language';
import { remember } from '../settings/storage';
import { Button } from '../ui/button';
import { Panel } from '../ui/panel';
import { CaptionsPanel } from './captionviews';
import { PollList } from './polllist';
import type { ViewerPoll } from './polls';
import { QuestionList } from './questionlist';
import type { Viewer } from './viewer';

export { Lines } from './captionviews';

type PanelName = 'questions' | 'polls' | 'captions';

const open = signal<PanelName | ''>('');
/** ids of the polls that need no offer any more */
const seen = signal<readonly string[]>([]);

function close(): void {
  document.getElementById(`watch-${open.value}`)?.focus();
  open.value = '';
}

export function Buttons({ viewer: { questions, polls, captions } }: { viewer: Viewer }) {
  const hasQuestions = questions.asking.value || questions.published.value.length + questions.mine.value.length > 0;
  const button = (name: PanelName, text: string) => (
    <button
      type="button"
      id={`watch-${name}`}
      class="secondary compact"
      data-testid={`watch-${name}`}
      aria-expanded={open.value === name}
      onClick={() => (open.value = open.value === name ? '' : name)}
    >
      {text}
    </button>
  );
  return (
    <>
      {captions.log.value && button('captions', t('Captions'))}
      {hasQuestions && button('questions', t('Questions'))}
      {polls.all.value.length > 0 && button('polls', t('Polls'))}
    </>
  );
}

export function OpenPanel({ viewer, title }: { viewer: Viewer; title: string }) {
  const { questions, polls } = viewer;
  const [name, all] = [open.value, polls.all.value];
  useEffect(() => {
    if (name === 'polls') markSeen(all);
  }, [name, all]);
  if (name === '') return null;
  if (name === 'captions') return <CaptionsPanel viewer={viewer} title={title} onClose={close} />;
  return (
    <Panel key={name} title={name === 'polls' ? t('Polls') : t('Questions')} name={name} onClose={close}>
      <div class="panel-body">
        {name === 'polls' ? <PollList polls={polls} /> : <QuestionList questions={questions} />}
      </div>
    </Panel>
  );
}

function markSeen(polls: readonly ViewerPoll[]): void {
  seen.value = polls.map(({ id }) => id);
}

interface OfferProps {
  viewer: Viewer;
  room: string;
  /** the link's login token, or '' */
  token: string;
  /** replaces the link to the meeting, if this is its page */
  rejoin: (() => void) | undefined;
}

export function Offer({ viewer: { questions, polls }, room, token, rejoin }: OfferProps) {
  const grant = questions.grant.value;
  const isNew = ({ id, closed }: ViewerPoll): boolean =>
    !closed && !seen.value.includes(id) && !polls.counted.value.has(id);
  const accept = (): void => {
    remember('stageGrant', grant);
    if (rejoin) rejoin();
    else location.assign(stageLink(questions.room || room, questions.mine.value.at(-1)?.name ?? '', token));
  };
  return (
    <div class="watch-offer" role="status">
      {grant !== '' ? (
        <div data-testid="stage-invitation">
          <p>{t('A moderator invites you on stage. Your microphone and camera stay off until you turn them on.')}</p>
          <Button name="stage-accept" primary onClick={accept}>
            {t('Join')}
          </Button>
          <Button name="stage-decline" onClick={() => questions.decline()}>
            {t('Decline')}
          </Button>
        </div>
      ) : (
        polls.all.value.some(isNew) && (
          <div data-testid="poll-offer">
            <p>{t('There is a new poll.')}</p>
            <Button name="poll-offer-open" onClick={() => (open.value = 'polls')}>
              {t('Vote')}
            </Button>
            <Button name="poll-offer-close" onClick={() => markSeen(polls.all.value)}>
              {t('Close')}
            </Button>
          </div>
        )
      )}
    </div>
  );
}

/** The grant is not in the link, which could be passed on. */
function stageLink(room: string, name: string, token: string): string {
  const parameters = {
    'config.prejoinConfig.enabled': true,
    'config.startWithAudioMuted': true,
    'config.startWithVideoMuted': true,
    ...(name !== '' && { 'userInfo.displayName': name }),
    ...(token !== '' && { jwt: token }),
  };
  const hash = Object.entries(parameters).map(([key, value]) => `${key}=${encodeURIComponent(JSON.stringify(value))}`);
  return `${base().href}${roomInUrl(room)}#${hash.join('&')}`;
}
