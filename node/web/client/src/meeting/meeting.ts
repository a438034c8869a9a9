/**
 * A meeting: joins the room and stays in it until the user leaves. It wires the XMPP stream, the room, the media
 * session and the devices to the state that the page shows. The logic of each is in its own module.
 *
 * The stream is opened while the user is still on the prejoin screen, and the conference request and the join are sent
 * together. It takes one round trip from the click to the node's offer.
 *
 * `join.ts` joins the room, and `person.ts` holds the user's identity.
 *
 * Three things can be lost, each with its own recovery: the socket (the stream resumes, and nothing else notices), the
 * stream (the page rejoins with a new endpoint id, retrying indefinitely), and the media session (the page requests a
 * new one, and again if none is offered). A node that shuts down ends the stream; `ticket.ts` then restores roles and
 * room.
 */
import { batch, effect } from '@preact/signals';
import { receivable, supportedCodecs } from '../jingle/codecs';
import { LocalMedia } from '../media/local';
import { Notices } from '../notices/notices';
import { roomTitle } from '../settings/address';
import type { Config } from '../settings/config';
import { remember } from '../settings/storage';
import type { Muted } from '../xmpp/moderation';
import { leavePresence, ownPresence, readPresence, type RoomPresence, type SourceInfo } from '../xmpp/muc';
import { configurationIq, passwordIq, readPassword } from '../xmpp/lock';
import { bare, endpointOf, resource } from '../xmpp/names';
import { readServices, servicesIq } from '../xmpp/services';
import { RequestError, refuse } from '../xmpp/iq';
import { Stream } from '../xmpp/stream';
import { attribute } from '../xmpp/xml';
import { Alerts } from './alerts';
import { Conversation } from './conversation';
import { explain } from './endings';
import { Gallery } from './gallery';
import { JoinFlow } from './join';
import { awaitInvitation } from './invitation';
import { MediaRoom } from './media';
import { Moderation, explainMuted } from './moderation';
import { markTabJoined } from './othertabs';
import { Person } from './person';
import { FOCUS, answerTo } from './requests';
import { updateRoster } from './roster';
import { Stage } from './stage';
import { State } from './state';
import { Ticket } from './ticket';
import { t } from '../settings/language';

/** Well below the 30 s for which a restored room waits for its moderator. */
const REJOIN_MAX = 10_000;
const LEAVE_WAIT = 1_000;
/** A stream that was opened on the prejoin screen is closed after this time. */
const PREPARED_TIMEOUT = 300_000;
/** XEP-0045: removed because the service shuts down */
const SHUTDOWN = '332';

export class Meeting {
  readonly state = new State();
  readonly stage = new Stage(this.state);
  readonly gallery = new Gallery(this.state, this.stage, () => this.local.screen.video.value !== null);
  readonly notices = new Notices();
  readonly alerts = new Alerts(this.state, this.notices, (tone) => this.local.speaker.play(tone));
  readonly local: LocalMedia;
  readonly conversation: Conversation;
  readonly media: MediaRoom;
  readonly moderation: Moderation;
  readonly person: Person;
  /** JID of the room */
  readonly room: string;
  readonly #joinFlow: JoinFlow;
  readonly #ticket: Ticket;
  readonly #codecs: readonly string[];
  #stream: Stream | undefined;
  #bound = false;
  #prepared: ReturnType<typeof setTimeout> | undefined;
  #failures = 0;
  #rejoin: ReturnType<typeof setTimeout> | undefined;
  #joined = false;
  /** We were in this meeting before a reload or a lost connection. */
  #returning: boolean;
  /** our sources as last announced in presence */
  #announced = '';
  #left: (() => void) | undefined;
  #stop: (() => void)[] = [];

  constructor(
    readonly config: Config,
    readonly roomNode: string,
    /** the link's token, '' for none */
    token = '',
  ) {
    this.room = `${roomNode}@${config.hosts.muc}`;
    this.#ticket = new Ticket(this.room);
    this.#returning = this.#ticket.value !== '';
    this.person = new Person(config, this.room, token, {
      request: (iq) => this.#request(iq),
      changed: () => {
        if (!this.#joined) this.state.displayName.value ||= this.person.name.value;
        if (this.#stream && this.#bound && this.state.phase.value !== 'ready') void this.#joinFlow.enter();
      },
    });
    this.#joinFlow = new JoinFlow(this.state, this.person, {
      request: (iq) => this.#request(iq),
      join: () => this.#sendPresence(true),
      inside: () => this.#joined,
      closed: (reason) => this.#end(reason),
      failed: () => this.#rejoinLater(explain('conference-request')),
    });
    this.conversation = new Conversation(this.state, this.room, config.subject, (stanza) => this.#stream?.send(stanza), this.alerts);
    this.moderation = new Moderation(this.state, this.room, (iq) => {
      this.#request(iq).catch(() => this.#notify(t('That was not possible.')));
    });
    this.#codecs = supportedCodecs(config.codecs, receivable());
    this.local = new LocalMedia({ height: config.resolution, stereo: config.audioQuality.stereo }, this.notices);
    if (config.startWithAudioMuted) this.local.devices.microphoneOn.value = false;
    if (config.startWithVideoMuted) this.local.devices.cameraOn.value = false;
    this.media = new MediaRoom(this.state, this.local, config, {
      dataSaver: this.gallery.dataSaver,
      lowerHand: (by) => this.#handLowered(by),
      request: (iq) => this.#request(iq),
      moves: (base) => this.#stream?.move(base),
      // A machine that is down or hangs closes no socket.
      flows: (flowing) => (flowing ? this.#stream?.trust() : this.#stream?.suspect()),
      screenRefused: () => {
        this.local.screen.stop();
        this.#notify(t('The screen cannot be shared in this meeting.'));
      },
    });
  }

  /** Opens the stream, so that joining is quick. */
  prepare(): void {
    if (this.#stream || this.state.phase.value !== 'ready') return;
    this.#connect();
    this.#prepared = setTimeout(() => this.#unprepare(), PREPARED_TIMEOUT);
  }

  #unprepare(): void {
    clearTimeout(this.#prepared);
    this.#stream?.close();
    this.#stream = undefined;
    this.#bound = false;
  }

  join(displayName: string): void {
    const { phase, displayName: name } = this.state;
    if (phase.value !== 'ready') return;
    clearTimeout(this.#prepared);
    name.value = displayName.trim();
    phase.value = 'joining';
    void this.local.devices.start();
    this.local.speaker.prepare();
    this.#stop.push(
      markTabJoined(this.room),
      effect(() => this.#announce(this.#sources())),
      effect(() => this.media.sizes.want(this.gallery.wanted.value)),
      // Like Jitsi clients, lower our hand when we become the dominant speaker.
      effect(() => {
        const { dominant, endpoint, hand } = this.state;
        if (dominant.value !== '' && dominant.value === endpoint.value && hand.peek()) this.raiseHand(false);
      }),
      effect(() => {
        if (this.state.mediaLost.value) this.#stream?.suspect();
      }),
      awaitInvitation(this.state, {
        ask: () => this.#sendPresence(true),
        restart: () => this.#rejoinLater(explain('connection-lost')),
      }),
    );
    if (!this.#stream) this.#connect();
    else if (this.#bound) void this.#joinFlow.enter();
  }

  /** Retries the join with a password. */
  enterPassword(password: string): void {
    if (this.state.phase.value !== 'password') return;
    this.#joinFlow.password = password;
    this.state.phase.value = 'joining';
    if (this.#stream && this.#bound) void this.#joinFlow.enter();
  }

  /**
   * @param to endpoint id of a private message's recipient, '' for everyone
   * @returns whether the message was sent
   */
  submit(body: string, to = ''): boolean {
    return this.#joined && this.conversation.sendMessage(body, to);
  }

  raiseHand(up: boolean): void {
    this.state.hand.value = up ? Date.now() : 0;
    if (this.#joined) this.#sendPresence(false);
  }

  lowerAllHands(): void {
    if (this.state.hand.value) this.raiseHand(false);
    this.media.askToLowerHand('');
  }

  rename(name: string): void {
    this.state.displayName.value = name.trim();
    remember('displayName', name.trim());
    if (this.#joined) this.#sendPresence(false);
  }

  /** Returns the room's password, '' for none. For moderators only. */
  async password(): Promise<string> {
    return readPassword(await this.#request(configurationIq(this.room)));
  }

  /** Sets the room's password, '' for none. Rejects if the room does not accept it. */
  async lock(password: string): Promise<void> {
    await this.#request(passwordIq(this.room, password));
    // We need it ourselves to rejoin after a lost connection.
    this.#joinFlow.password = password;
  }

  async leave(): Promise<void> {
    const joined = this.#joined;
    this.state.phase.value = 'left';
    this.#ticket.forget();
    this.local.stop();
    // End the media session last: a node that sees it end before we leave would offer another one.
    if (joined) {
      this.#stream?.send(leavePresence(this.room, this.state.endpoint.value));
      await new Promise<void>((resolve) => {
        this.#left = resolve;
        setTimeout(resolve, LEAVE_WAIT);
      });
    }
    this.#finish();
  }

  /** Skips the back-off because the network is back. */
  reconnectNow(): void {
    this.#stream?.reconnectNow();
  }

  /** Leaves without waiting, because the page is being unloaded. */
  leaveAtOnce(): void {
    if (this.#joined) this.#stream?.send(leavePresence(this.room, this.state.endpoint.value));
    this.#stream?.close();
  }

  #end(reason: string): void {
    this.state.ending.value = reason;
    this.state.phase.value = 'ended';
    this.#ticket.forget();
    this.#finish();
  }

  #finish(): void {
    for (const stop of this.#stop.splice(0)) stop();
    this.#joinFlow.stop();
    clearTimeout(this.#rejoin);
    this.#joined = false;
    this.media.end();
    this.#stream?.close();
    this.#stream = undefined;
    this.local.stop();
    batch(() => {
      this.state.participants.value = [];
      this.state.reconnecting.value = false;
    });
  }

  #connect(): void {
    const { websocket, hosts } = this.config;
    // The node that the page came from may stay down: every second attempt goes to one of the others.
    const others = this.config.elsewhere;
    const turn = this.#failures / 2 - 1;
    const url = (turn >= 0 && Number.isInteger(turn) && others[turn % others.length]) || websocket;
    const elsewhere = [websocket, ...others].filter((node) => node !== url);
    const stream: Stream = new Stream(
      { url, domain: hosts.domain, room: roomTitle(this.roomNode), elsewhere, token: () => this.person.token },
      {
        online: (jid) => this.#online(stream, jid),
        offline: () => {
          this.state.ending.value = '';
          this.state.reconnecting.value = this.state.phase.value !== 'ready';
        },
        resumed: (moved) => {
          this.state.reconnecting.value = false;
          this.media.resumed(moved);
        },
        lost: (reason, why) => this.#lost(stream, reason, why),
        stanza: (stanza) => this.#stanza(stanza),
      },
    );
    this.#stream = stream;
    this.#bound = false;
    stream.connect();
  }

  #online(stream: Stream, jid: string): void {
    this.#bound = true;
    this.state.endpoint.value = endpointOf(jid);
    stream
      .request(servicesIq(this.config.hosts.domain))
      .then((services) => (this.media.iceServers = readServices(services)))
      .catch(() => undefined);
    if (this.state.phase.value === 'password') {
      // A join could create the room before its participants are back from a restart.
      this.state.ending.value = '';
      this.state.reconnecting.value = false;
    } else if (this.state.phase.value !== 'ready') {
      void this.#joinFlow.enter();
    }
  }

  #sendPresence(join: boolean): void {
    const sources = this.#sources();
    this.#announced = JSON.stringify(sources);
    this.#stream?.send(
      ownPresence({
        room: this.room,
        nick: this.state.endpoint.value,
        displayName: this.state.displayName.value,
        sources,
        codecs: this.#codecs,
        join,
        password: this.#joinFlow.password,
        ticket: this.#ticket.value,
        hand: this.state.hand.peek(),
      }),
    );
  }

  #sources(): SourceInfo {
    const { muted, camera, screen } = this.local;
    const endpoint = this.state.endpoint.value;
    return {
      [`${endpoint}-a0`]: { muted: muted.value },
      [`${endpoint}-v0`]: { muted: camera.value === null },
      ...(screen.video.value ? { [`${endpoint}-v1`]: { muted: false, videoType: 'desktop' } } : {}),
    };
  }

  /** Announces our sources to the room if they have changed. */
  #announce(sources: SourceInfo): void {
    if (this.#joined && JSON.stringify(sources) !== this.#announced) this.#sendPresence(false);
  }

  #lost(stream: Stream, reason: string, why: string): void {
    if (this.#stream !== stream) return;
    if (reason === 'not-allowed' && this.person.token !== '') this.#tokenRejected(why);
    else if (this.state.phase.value === 'ready') this.#unprepare();
    else if (reason === 'conflict' || reason === 'not-authorized') this.#end(explain(reason));
    else this.#rejoinLater(explain('connection-lost'));
  }

  /** Handles a link whose token is not valid. The user decides how to continue. */
  #tokenRejected(why: string): void {
    this.person.refuse(why);
    if (this.state.phase.value === 'ready') {
      this.#unprepare();
      this.prepare();
    } else {
      this.#finish();
      this.state.phase.value = 'ready';
    }
  }

  /** Rejoins with a new stream, with exponential back-off. */
  #rejoinLater(reason: string): void {
    this.#joined = false;
    this.#joinFlow.stop();
    this.media.end();
    this.#stream?.close();
    this.#stream = undefined;
    batch(() => {
      this.state.participants.value = [];
      this.state.ending.value = reason;
      this.state.reconnecting.value = true;
    });
    const delay = Math.min(500 * 2 ** this.#failures++, REJOIN_MAX) * (0.5 + Math.random() / 2);
    clearTimeout(this.#rejoin);
    this.#rejoin = setTimeout(() => this.#connect(), delay);
  }

  #stanza(stanza: Element): void {
    const from = attribute(stanza, 'from');
    if (stanza.nodeName === 'iq') {
      this.#iq(stanza, from);
    } else if (bare(from) === this.room) {
      if (stanza.nodeName === 'presence') this.#roomPresence(readPresence(stanza));
      else this.#roomMessage(stanza);
    }
  }

  #roomMessage(message: Element): void {
    if (this.state.phase.value !== 'left') this.#ticket.take(message);
    this.conversation.take(message);
  }

  #roomPresence(presence: RoomPresence): void {
    if (presence.type === 'error') {
      if (!this.#joined) this.#joinFlow.refused(presence);
      return;
    }
    if (presence.self || presence.nick === this.state.endpoint.value) {
      this.#selfPresence(presence);
      return;
    }
    if (presence.nick === FOCUS || presence.nick === '') return;
    if (presence.type === 'unavailable') {
      this.state.removeParticipant(presence.nick);
      this.media.gone(presence.nick);
      return;
    }
    updateRoster(this.state, this.alerts, presence, this.#joined);
  }

  #selfPresence(presence: RoomPresence): void {
    if (presence.type === 'unavailable') {
      this.#left?.();
      if (this.state.phase.value === 'left') return;
      if (presence.statuses.includes(SHUTDOWN)) {
        this.#rejoinLater(explain('restart'));
        return;
      }
      if (presence.lockedOut) {
        this.#ticket.forget();
        this.#joinFlow.lockedOut();
        this.#rejoinLater(explain('locked-out'));
        return;
      }
      this.state.removed.value = presence.kicked;
      const what = presence.destroyed ? 'destroyed' : presence.statuses.includes('307') ? 'kicked' : 'removed';
      this.#end(explain(what, presence.reason));
      return;
    }
    this.state.moderator.value = presence.moderator;
    if (this.#joined) return;
    this.#joined = true;
    this.#failures = 0;
    batch(() => {
      this.state.phase.value = 'joined';
      this.state.reconnecting.value = false;
      this.state.ending.value = '';
    });
    if (!this.#returning) this.#quietenInLargeRoom();
    this.#returning = true;
    // Announce what changed while the join was pending.
    this.#announce(this.#sources());
  }

  #quietenInLargeRoom(): void {
    const { devices } = this.local;
    const present = this.state.participants.value.length;
    const mute = devices.microphoneOn.value && present >= this.config.startAudioMuted;
    const hide = devices.cameraOn.value && present >= this.config.startVideoMuted;
    if (mute) void devices.setMicrophone(false);
    if (hide) void devices.setCamera(false);
    const said = [mute && t('You joined muted, because this is a large meeting.'), hide && t('Your camera is off, because this is a large meeting.')];
    if (mute || hide) this.#notify(said.filter(Boolean).join(' '));
  }

  #iq(iq: Element, from: string): void {
    const stream = this.#stream;
    const reply = answerTo(iq, this.room, {
      jingle: (request, jingle) =>
        this.#joined && this.state.phase.value === 'joined'
          ? this.media.jingle(request, jingle, {
              endpoint: this.state.endpoint.value,
              responder: stream?.jid ?? '',
              focus: from,
            })
          : refuse(request, 'cancel', 'service-unavailable'),
      muted: (what, actor) => this.#muted(what, actor),
    });
    if (reply) stream?.send(reply);
  }

  /** A moderator muted us. Nobody can unmute somebody else. */
  #muted(what: Muted, actor: string): void {
    this.#notify(explainMuted(this.state, what, resource(actor)));
    if (what === 'audio') void this.local.devices.setMicrophone(false);
    if (what === 'video') void this.local.devices.setCamera(false);
    if (what === 'screen') this.local.screen.stop();
  }

  #handLowered(by: string): void {
    if (!this.state.hand.value || !this.state.participants.value.some(({ id, moderator }) => id === by && moderator)) return;
    this.raiseHand(false);
    this.#notify(t('{name} lowered your hand.', { name: this.state.name(by) || t('A moderator') }));
  }

  #notify(text: string): void {
    this.notices.show({ topic: 'meeting', text });
  }

  #request(iq: Element): Promise<Element> {
    return this.#stream ? this.#stream.request(iq) : Promise.reject(new RequestError('closed'));
  }
}
