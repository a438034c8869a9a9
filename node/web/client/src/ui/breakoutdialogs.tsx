/** What the panel of breakout rooms asks a moderator. */
import { explainBroadcast, explainCount, explainMinutes, explainRoomName, type BreakoutRooms } from '../modules/breakout';
import { t } from '../settings/language';
import type { ListedRoom } from '../xmpp/breakout';
import { Dialog } from './dialog';
import { Prompt } from './prompt';

export type Question =
  | { about: 'add' | 'timer' | 'broadcast' }
  | { about: 'rename'; room: ListedRoom }
  /** the person's room, real JID and name */
  | { about: 'move'; room: ListedRoom; jid: string; name: string };

export function BreakoutDialog({ breakout, question, onClose }: { breakout: BreakoutRooms; question: Question; onClose(): void }) {
  const existing = breakout.rooms.value.length;
  switch (question.about) {
    case 'add':
      return (
        <Prompt
          title={t('Add rooms')}
          label={t('Number of rooms')}
          action={t('Add')}
          initial={existing === 0 ? '2' : '1'}
          numeric
          explain={(count) => explainCount(count, existing)}
          onSubmit={(count) => breakout.create(Number(count))}
          onClose={onClose}
        />
      );
    case 'timer':
      return (
        <Prompt
          title={t('Set timer')}
          text={t('Everybody sees the countdown, and returns to the main room when it ends.')}
          label={t('Minutes')}
          action={t('Start')}
          initial="10"
          numeric
          explain={explainMinutes}
          onSubmit={(minutes) => breakout.setTimer(Number(minutes) * 60)}
          onClose={onClose}
        />
      );
    case 'broadcast':
      return <Prompt title={t('Message to all')} label={t('Message')} action={t('Send')} explain={explainBroadcast} onSubmit={(text) => breakout.broadcast(text)} onClose={onClose} />;
    case 'rename': {
      const { jid, name } = question.room;
      return <Prompt title={t('Rename')} label={t('Name')} action={t('Save')} initial={name} explain={explainRoomName} onSubmit={(typed) => breakout.rename(jid, typed)} onClose={onClose} />;
    }
    case 'move': {
      const move = (room: string): void => {
        void breakout.move(question.jid, room);
        onClose();
      };
      const targets = [breakout.main.value, ...breakout.rooms.value].filter(({ jid }) => jid !== question.room.jid);
      return (
        <Dialog title={t('Move {name}', { name: question.name })} name="targets" onClose={onClose}>
          {targets.map(({ jid }) => (
            <button key={jid} type="button" class="secondary" data-testid="breakout-target" onClick={() => move(jid)}>
              <bdi>{breakout.nameOf(jid)}</bdi>
            </button>
          ))}
          <button type="button" class="reply" onClick={onClose}>
            {t('Cancel')}
          </button>
        </Dialog>
      );
    }
  }
}
