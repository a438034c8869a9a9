/** The room's modules. This routes their messages, and resets them when we leave a room. */
import type { RoomSettings } from '../rooms/model';
import { infoIq, isReconfigured, readRoomInfo } from '../xmpp/discovery';
import { readPresence } from '../xmpp/muc';
import { bare } from '../xmpp/names';
import { readAttendees, statsQuery, type Attendee } from '../xmpp/speakerstats';
import type { Output } from '../xmpp/recording';
import { attribute, x } from '../xmpp/xml';
import { Attendance } from './attendance';
import { AvModeration } from './avmoderation';
import { BreakoutRooms } from './breakout';
import { Broadcast } from './broadcast';
import { Captions } from './captions';
import { ChatHistory } from './chathistory';
import { Components } from './components';
import type { Context } from './context';
import { Drawing } from './drawing';
import { Interpretation } from './interpretation';
import { Lobby } from './lobby';
import { RoomMetadata } from './metadata';
import type { Module } from './module';
import { offerOverflow } from './overflow';
import { Pins } from './pins';
import { Polls } from './polls';
import { Recording } from './recording';
import { Spotlight } from './spotlight';
import { Viewers } from './viewers';

export class Modules {
  readonly components: Components;
  readonly metadata: RoomMetadata;
  readonly avModeration: AvModeration;
  readonly polls: Polls;
  readonly chatHistory: ChatHistory;
  readonly pins: Pins;
  readonly interpretation: Interpretation;
  readonly lobby: Lobby;
  readonly breakout: BreakoutRooms;
  readonly attendance: Attendance;
  readonly recording: Recording;
  readonly broadcast: Broadcast;
  readonly captions: Captions;
  readonly viewers: Viewers;
  readonly spotlight: Spotlight;
  readonly drawing: Drawing;
  readonly #all: Module[] = [];
  /** numbers the requests for the room's information; only the latest one matters */
  #latest = 0;

  constructor(private readonly context: Context) {
    this.components = new Components(context);
    this.metadata = this.#add(new RoomMetadata(context, this.components));
    this.avModeration = this.#add(new AvModeration(context, this.components));
    this.polls = this.#add(new Polls(context, this.components));
    this.chatHistory = this.#add(new ChatHistory(context));
    this.pins = this.#add(new Pins(context, this.components));
    this.interpretation = this.#add(new Interpretation(context, this.components));
    this.lobby = this.#add(new Lobby(context, this.components, () => this.#askRoomInfo()));
    this.breakout = this.#add(new BreakoutRooms(context, this.components));
    this.attendance = this.#add(new Attendance(this.components));
    this.recording = this.#add(new Recording(context, this.components));
    this.broadcast = this.#add(new Broadcast(this.components));
    offerOverflow(context, this);
    this.captions = this.#add(new Captions(context, this.components));
    this.viewers = this.#add(new Viewers(context, this.components));
    this.drawing = this.#add(new Drawing(context, this.components));
    this.spotlight = this.#add(new Spotlight(context, this.components));
  }

  /** We have joined a room. */
  entered(): void {
    this.#askRoomInfo();
  }

  /** Our session has moved to another node, which repeats the state of the modules. */
  moved(): void {
    if (!this.context.state.inside.peek()) return;
    for (const module of this.#all) module.moved?.();
    this.#askRoomInfo();
  }

  /** We have left a room. */
  reset(): void {
    this.#latest++;
    this.context.state.longChat.value = false;
    for (const module of this.#all) module.reset?.();
  }

  dispose(): void {
    for (const module of this.#all) module.dispose?.();
  }

  /** Handles a presence or a message that is not from our room. */
  take(stanza: Element): void {
    if (stanza.nodeName === 'presence') {
      const [from, presence] = [bare(attribute(stanza, 'from')), readPresence(stanza)];
      for (const module of this.#all) module.handlePresence?.(from, presence);
      return;
    }
    const read = this.components.read(stanza);
    for (const module of this.#all) if (read && module.component === read.component) module.handleNotice?.(read.notice);
  }

  takeRoomMessage(message: Element): void {
    if (attribute(message, 'from') !== this.context.state.room.peek() || attribute(message, 'type') === 'error') return;
    if (isReconfigured(message)) this.#askRoomInfo();
    for (const module of this.#all) module.handleRoomMessage?.(message);
  }

  /** Moderators get everybody who has attended, and others those who have spoken. */
  async attendees(): Promise<Attendee[]> {
    return readAttendees(await this.components.query('speakerstats', statsQuery()));
  }

  /** Stops the recording, the live stream and the broadcast. @returns whether the node has accepted all of it */
  async stopOutputs(): Promise<boolean> {
    return (await Promise.all(this.outputs().map((mode) => this.stopOutput(mode)))).every(Boolean);
  }

  stopOutput(mode: Output): Promise<boolean> {
    return mode === 'broadcast' ? this.broadcast.request('stop') : this.recording.stop(mode);
  }

  /** Returns what records, streams or broadcasts the main room, wherever we are. */
  outputs(): Output[] {
    return (this.breakout.away.value ? this.breakout.outputs : this.recording.active).value;
  }

  /** Returns the lobby and the host controls as the settings of a stored room. */
  rules(): Pick<RoomSettings, 'access' | 'controls'> {
    const { startMuted, permissions } = this.context.state.metadata.peek();
    const moderated = this.avModeration.moderated.peek();
    return {
      access: this.lobby.on.peek() ? 'lobby' : 'open',
      controls: {
        start_audio_muted: startMuted.audio,
        start_video_muted: startMuted.video,
        moderate_audio: moderated.includes('audio'),
        moderate_video: moderated.includes('video'),
        moderate_screen: moderated.includes('desktop'),
        restrict_chat: permissions.groupChatRestricted,
        restrict_private_chat: permissions.privateChatRestricted,
        restrict_polls: permissions.pollCreationRestricted,
      },
    };
  }

  endForAll(): void {
    void this.components.command('end_conference', x('end_conference', {}));
  }

  #add<Added extends Module>(module: Added): Added {
    this.#all.push(module);
    return module;
  }

  #askRoomInfo(): void {
    const { link, state } = this.context;
    const mine = ++this.#latest;
    link.request(infoIq(state.room.peek())).then(
      (iq) => {
        if (mine !== this.#latest) return;
        const { lobby, onlyCallers, corrections, longChat, logins } = readRoomInfo(iq);
        this.lobby.onlyCallers.value = onlyCallers;
        this.lobby.jid.value = lobby;
        state.corrections.value = corrections;
        state.longChat.value = longChat;
        // An older node does not say.
        if (longChat) state.logins.value = logins;
        // The answer follows all that the room sends on a join.
        if (state.inside.peek()) this.recording.settle();
      },
      () => undefined,
    );
  }
}
