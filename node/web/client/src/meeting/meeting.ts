/**
 * A meeting: joins the room and stays in it until the user leaves. It wires the XMPP stream, the room, the media
 * session and the devices to the state that the page shows. The logic of each is in its own module.
 *
 * The stream is opened while the user is still on the prejoin screen, and the conference request and the join are sent
 * together. It takes one round trip from the click to the node's offer.
 *
 * Three things can be lost, each with its own recovery: the socket (the stream resumes, and nothing else notices), the
 * stream (the page rejoins with a new endpoint id, retrying indefinitely), and the media session (the page requests a
 * new one, and again if none is offered). A node that shuts down ends the stream; `ticket.ts` then restores roles and
 * room.
 */
import { computed, effect } from '@preact/signals';
import { record } from '../diagnostics/log';
import { receivable, supportedCodecs } from '../jingle/codecs';
import { chunk } from '../loading/chunks';
import { LocalMedia } from '../media/local';
import { Modules } from '../modules/modules';
import { Notices } from '../notices/notices';
import { roomTitle } from '../settings/address';
import { socketsOf, type Config } from '../settings/config';
import { t } from '../settings/language';
import { mediaTypeOf } from '../xmpp/avmoderation';
import { refuse } from '../xmpp/iq';
import { configurationIq, passwordIq, readPassword } from '../xmpp/lock';
import type { Muted } from '../xmpp/moderation';
import type { RoomPresence } from '../xmpp/muc';
import { bare, domainOf, endpointOf, resource } from '../xmpp/names';
import { receipt } from '../xmpp/receipt';
import type { StreamEvents } from '../xmpp/stream';
import { attribute } from '../xmpp/xml';
import { Alerts } from './alerts';
import { followAudioOnly } from './audioonly';
import { Connection } from './connection';
import { Conversation } from './conversation';
import { MeetingEncryption } from './encryption';
import { explain } from './endings';
import { Gallery } from './gallery';
import { awaitInvitation } from './invitation';
import { MediaRoom } from './media';
import { Membership } from './membership';
import { Moderation, explainMuted } from './moderation';
import { markTabJoined } from './othertabs';
import { Person } from './person';
import { answerTo } from './requests';
import { updateRoster } from './roster';
import { SealedChat } from './sealedchat';
import type { SealedPins } from './sealedpins';
import { Self } from './self';
import { Stage } from './stage';
import { startMuted } from './startmuted';
import { State } from '../state/state';
import type { Reason } from '../xmpp/reason';
import { MeetingRoom } from './storedroom';

/** A stream that was opened on the prejoin screen is closed after this time. */
const PREPARED_TIMEOUT = 300_000;

const sealedPins = chunk(() => import('./sealedpins'));

export class Meeting {
  readonly state = new State();
  readonly stage = new Stage(this.state);
  readonly gallery = new Gallery(this.state, this.stage, () => this.local.screen.video.value !== null);
  readonly notices = new Notices();
  readonly alerts = new Alerts(this.state, this.notices, (tone) => this.local.speaker.play(tone));
  readonly local: LocalMedia;
  readonly conversation: Conversation;
  /** undefined for a meeting in clear */
  readonly encryption: MeetingEncryption | undefined;
  readonly media: MediaRoom;
  readonly moderation: Moderation;
  readonly modules: Modules;
  readonly person: Person;
  readonly self: Self;
  readonly stored: MeetingRoom;
  readonly title = computed(() => this.state.localSubject.value || this.state.subject.value || this.stored.invitation.value?.title || this.config.title || roomTitle(this.roomNode));
  /** JID of the main room */
  readonly room: string;
  readonly #connection: Connection;
  readonly #membership: Membership;
  readonly #sealedChat: SealedChat | undefined;
  #sealedPins: SealedPins | undefined;
  #prepared: ReturnType<typeof setTimeout> | undefined;
  #stop: (() => void)[] = [];

  constructor(
    readonly config: Config,
    readonly roomNode: string,
    /** the link's token, '' for none */
    token = '',
    /** the link's secret, null for a meeting in clear */
    secret: string | null = null,
    /** the room's storedName, and the link's host key */
    { name, hostKey } = { name: roomTitle(roomNode), hostKey: '' },
  ) {
    const { state, notices, alerts } = this;
    const room = `${roomNode}@${config.hosts.muc}`;
    if (secret !== null) {
      state.encrypted.value = true;
      this.encryption = new MeetingEncryption(secret, state, {
        send: (stanza) => link.send(stanza),
        sendByBridge: (to, payload) => this.media.sendTo(to, payload),
        failed: () => this.#end(explain('encryption-failed')),
      });
      this.#sealedChat = new SealedChat(this.encryption, {
        send: (stanza) => this.#sendChat(stanza),
        deliver: (stanza) => this.conversation.take(stanza),
        name: (endpoint) => state.name(endpoint),
        mark: (endpoint) => state.named(endpoint).mark,
      });
    }
    const events: StreamEvents = {
      online: (jid) => this.#online(jid),
      offline: () => {
        record('stream-offline');
        state.ending.value = '';
        state.reconnecting.value = state.phase.value !== 'ready';
      },
      resumed: (moved) => {
        record('stream-resumed', moved ? 'moved' : 'same-node');
        state.reconnecting.value = false;
        this.media.resumed(moved);
        // A planned hand-over does not count as `moved`, and the node may be of another release.
        this.modules.components.discover();
        if (moved) this.modules.moved();
      },
      lost: (reason, why) => this.#lost(reason, why),
      stanza: (stanza) => this.#stanza(stanza),
    };
    const link: Connection = new Connection(config, roomNode, () => this.person.token, events, this.encryption);
    this.room = room;
    this.#connection = link;
    this.person = new Person(config, room, token, {
      request: (iq) => link.request(iq),
      changed: () => {
        if (!state.inside.value) state.displayName.value ||= this.person.name.value;
        if (state.phase.value !== 'ready') this.#enter();
        if (this.person.name.peek() !== '' && !this.stored.invitation.peek()?.title) void this.stored.readInvitation();
      },
      interrupted: () => state.reconnecting.value,
      notify: (text) => this.#notify(text),
      loggedOut: () => {
        this.#membership.loggedOut();
        this.stored.loggedOut();
        this.modules.polls.loggedOut();
      },
    });
    this.stored = new MeetingRoom(name, hostKey, this.person, { ticket: () => this.#membership.ticket, changed: () => this.#membership.presentHostKey() });
    this.local = new LocalMedia({ height: config.resolution, stereo: config.audioQuality.stereo }, notices);
    if (config.startWithAudioMuted) this.local.devices.microphoneOn.value = false;
    if (config.startWithVideoMuted) this.local.devices.cameraOn.value = false;
    state.phase.subscribe((phase) => record('phase', phase));
    for (const kind of ['microphone', 'camera'] as const) this.local.devices.cause[kind].subscribe((cause) => cause && record(kind, cause));
    state.features.value = config.features;
    state.logins.value = config.login.passwords || config.login.openid.length > 0;
    state.localSubject.value = config.localSubject;
    this.gallery.lastN.value = config.lastN;
    this.gallery.audioOnly.value = config.audioOnly;
    followAudioOnly(this.gallery.audioOnly, this.local.devices);
    this.self = new Self(state, this.local, supportedCodecs(this.encryption ? ['VP8'] : config.codecs, receivable()), link);
    this.#membership = new Membership(state, room, link, this.person, this.self, {
      entered: (first) => {
        this.modules.entered();
        if (first) this.#notify(startMuted(state, config, this.local.devices));
        if (this.modules.breakout.hasArrived()) this.#notify(startMuted(state, { startAudioMuted: Infinity, startVideoMuted: Infinity }, this.local.devices));
      },
      vacated: () => this.#vacated(),
      occupant: (presence) => this.#occupant(presence),
      recording: (status) => this.modules.recording.take(status),
      message: (stanza) => {
        if (this.encryption?.take(stanza)) return;
        // The history of an encrypted meeting does not decrypt, but confirms a message all the same.
        if (this.#sealedChat && attribute(stanza, 'type') === 'groupchat') this.conversation.outbox.remove(attribute(stanza, 'id'));
        this.modules.takeRoomMessage(stanza);
        (this.#sealedChat ?? this.conversation).take(stanza);
      },
      hostKey: () => this.stored.hostKey,
      notify: (text) => this.#notify(text),
      overflowed: (pass) => {
        this.#finish();
        state.pass.value = pass;
        state.advance('watch');
      },
      ended: (reason) => this.#end(reason),
    });
    this.modules = new Modules({ state, config, room, secret: secret ?? '', link, notices, alerts, local: this.local, self: this.self, encryption: this.encryption, sendTo: (endpoint, payload) => this.media.sendTo(endpoint, payload), messageArrived: (id) => this.conversation.outbox.remove(id), transfer: this.#membership.transfer });
    void this.#loadSealedPins();
    this.conversation = new Conversation(state, room, config.subject, (stanza) => (this.#sealedChat ? this.#sealedChat.send(stanza) : this.#sendChat(stanza)), alerts);
    this.moderation = new Moderation(state, this.modules.avModeration, (iq) => void this.modules.components.attempt(iq));
    this.media = new MediaRoom(state, this.local, config, {
      budget: this.gallery.budget,
      encryption: this.encryption,
      unsent: () => this.#notify(t('The server is not responding. Try again.')),
      transcribed: (payload) => this.modules.captions.take(payload),
      lowerHand: (by) => this.#handLowered(by),
      request: (iq) => link.request(iq),
      moves: (base) => link.stream?.move(base),
      standby: (standby) => link.stream?.standBy(standby ? socketsOf(config, standby.node, standby.url) : []),
      rerouted: () => link.stream?.pathChanged(),
      // A machine that is down or hangs closes no socket.
      flows: (flowing) => (flowing ? link.stream?.trust() : link.stream?.suspect()),
      screenRefused: () => {
        this.local.screen.stop();
        this.#notify(t('The screen cannot be shared in this meeting.'));
      },
    });
  }

  /** Opens the stream, so that joining is quick. */
  prepare(): void {
    if (this.#connection.stream || this.state.phase.value !== 'ready') return;
    this.#connection.open();
    this.#prepared = setTimeout(() => this.#unprepare(), PREPARED_TIMEOUT);
  }

  /** Sends an IQ before the join. */
  ask(iq: Element): Promise<Element> {
    this.prepare();
    return this.#connection.request(iq);
  }

  #unprepare(): void {
    clearTimeout(this.#prepared);
    this.#connection.close();
  }

  join(displayName: string): void {
    const { phase, displayName: name } = this.state;
    if (phase.value !== 'ready') return;
    clearTimeout(this.#prepared);
    name.value = displayName.trim();
    this.state.advance('join');
    void this.local.devices.start();
    this.local.speaker.prepare();
    this.#stop.push(
      markTabJoined(this.room),
      this.media.renewIceServers(),
      effect(() => this.self.announce()),
      effect(() => this.media.sizes.want(this.gallery.wanted.value)),
      // Like Jitsi clients, lower our hand when we become the dominant speaker.
      effect(() => {
        const { dominant, endpoint, hand } = this.state;
        if (dominant.value !== '' && dominant.value === endpoint.value && hand.peek()) this.self.raiseHand(false);
      }),
      effect(() => {
        if (this.state.mediaLost.value) this.#connection.stream?.suspect();
      }),
      awaitInvitation(this.state, {
        ask: () => this.#membership.sendJoin(),
        restart: () => this.#membership.rejoinLater(explain('connection-lost')),
      }),
    );
    if (this.#connection.stream) this.#enter();
    else this.#connection.open();
  }

  /** Retries the join with a password. */
  enterPassword(password: string): void {
    if (this.state.phase.value !== 'password') return;
    this.#membership.joinFlow.password = password;
    this.state.advance('enter');
    this.#enter();
  }

  /** Joins although the meeting is recorded or streamed. */
  consent(): void {
    if (this.state.phase.value !== 'consent') return;
    this.#membership.joinFlow.informed = true;
    this.state.advance('enter');
    this.#enter();
  }

  /**
   * @param to endpoint id of a private message's recipient, '' for everyone
   * @returns whether the message was sent
   */
  submit(body: string, to = ''): boolean {
    return this.state.inside.value && this.conversation.sendMessage(body, to);
  }

  lowerAllHands(): void {
    if (this.state.hand.value) this.self.raiseHand(false);
    this.media.askToLowerHand('');
  }

  /** Returns the room's password, '' for none. For moderators only. */
  async password(): Promise<string> {
    return readPassword(await this.#connection.request(configurationIq(this.state.room.value)));
  }

  /** Sets the room's password, '' for none. Rejects if the room does not accept it. */
  async lock(password: string): Promise<void> {
    await this.#connection.request(passwordIq(this.state.room.value, password));
    // We need it ourselves to rejoin after a lost connection.
    this.#membership.joinFlow.password = password;
  }

  async leave(): Promise<void> {
    if (this.state.moderator.value && this.state.inside.value) this.modules.attendance.keep();
    this.state.advance('leave');
    this.local.stop();
    // End the media session last: a node that sees it end before we leave would offer another one.
    await this.#membership.leave();
    this.#finish();
  }

  /** Skips the back-off because the network is back. */
  reconnectNow(): void {
    this.#connection.stream?.reconnectNow();
  }

  /** Leaves without waiting, because the page is being unloaded. */
  leaveAtOnce(): void {
    this.#membership.leaveAtOnce();
    this.#connection.close();
  }

  #sendChat(stanza: Element): void {
    this.#connection.send(stanza);
    void this.conversation.outbox.track(stanza, receipt(this.#connection, bare(attribute(stanza, 'to'))));
  }

  #enter(): void {
    if (this.#connection.bound) void this.#membership.joinFlow.enter();
  }

  #end(reason: string): void {
    this.state.ending.value = reason;
    this.state.advance('end');
    this.#membership.forgetTicket();
    this.#finish();
  }

  #finish(): void {
    for (const stop of this.#stop.splice(0)) stop();
    this.#connection.close();
    this.#membership.stop();
    this.modules.dispose();
    this.local.stop();
    this.state.reconnecting.value = false;
  }

  #online(jid: string): void {
    const { domain } = this.config.hosts;
    this.state.endpoint.value = endpointOf(jid);
    record('stream-online', endpointOf(jid));
    void this.media.fetchIceServers();
    this.modules.components.discover(domain);
    this.#membership.online();
  }

  #lost(reason: string, why: Reason): void {
    record('stream-lost', reason);
    if (reason === 'not-allowed' && this.person.token !== '') this.#tokenRejected(why);
    else if (this.state.phase.value === 'ready') this.#unprepare();
    else if (reason === 'conflict' || reason === 'not-authorized') this.#end(explain(reason));
    else this.#membership.rejoinLater(explain(reason === 'overloaded' ? reason : 'connection-lost'));
  }

  /** Handles a link whose token is not valid. The user decides how to continue. */
  #tokenRejected(why: Reason): void {
    this.person.refuse(why);
    if (this.state.phase.value === 'ready') {
      this.#unprepare();
      this.prepare();
    } else {
      this.#finish();
      this.state.advance('reset');
    }
  }

  #vacated(): void {
    this.media.end();
    this.media.codecs.reset();
    this.encryption?.leave();
    this.modules.reset();
    this.state.recorders.value = [];
    this.state.dominant.value = '';
    this.state.participants.value = [];
    this.state.unreadable.value = new Map();
    this.conversation.enter(this.state.room.peek());
  }

  #stanza(stanza: Element): void {
    if (stanza.nodeName === 'iq') this.#iq(stanza);
    else if (!this.#membership.take(stanza)) this.modules.take(stanza);
  }

  #occupant(presence: RoomPresence): void {
    const { nick, jid } = presence;
    const { recorders } = this.state;
    const left = presence.type === 'unavailable';
    this.media.codecs.set(nick, left ? [] : presence.codecs);
    // A participant never turns into a recorder: its leave must renew the keys.
    const listed = this.state.participants.value.some(({ id }) => id === nick);
    if ((domainOf(jid) === this.config.hiddenDomain && !listed) || recorders.value.includes(nick)) {
      recorders.value = [...recorders.value.filter((other) => other !== nick), ...(left ? [] : [nick])];
    } else if (left) {
      this.state.removeParticipant(nick);
      this.media.gone(nick);
      this.encryption?.remove(nick);
    } else {
      if (this.encryption) this.encryption.add(nick, presence.proof);
      else this.state.setUnreadable(nick, presence.jitsiEncrypted ? 'jitsi' : undefined);
      updateRoster(this.state, this.alerts, presence, this.state.inside.value);
    }
  }

  /** Without this code, an encrypted meeting offers no pins. */
  async #loadSealedPins(): Promise<void> {
    const { encryption } = this;
    if (!encryption) return;
    const code = await sealedPins.load().catch(() => undefined);
    if (code) this.#sealedPins = new code.SealedPins(this.state, this.modules.pins, this.#connection, encryption);
  }

  #iq(iq: Element): void {
    if (this.#sealedPins?.handleIq(iq)) return;
    const { inside, phase, endpoint, room } = this.state;
    const reply = answerTo(iq, room.value, {
      jingle: (request, jingle) =>
        inside.value && phase.value === 'joined'
          ? this.media.jingle(request, jingle, { endpoint: endpoint.value, responder: this.#connection.stream?.jid ?? '', focus: attribute(iq, 'from') })
          : refuse(request, 'cancel', 'service-unavailable'),
      muted: (what, actor) => this.#muted(what, actor),
    });
    if (reply) this.#connection.send(reply);
  }

  /** A moderator muted us. Nobody can unmute somebody else. */
  #muted(what: Muted, actor: string): void {
    const type = mediaTypeOf(what);
    // Without an actor it is the result of audio and video moderation, which has its own notice.
    if (actor !== '' || !this.local.locks.has(type)) this.#notify(explainMuted(this.state, what, resource(actor)));
    this.local.turn(type, false);
  }

  #handLowered(by: string): void {
    if (!this.state.hand.value || !this.state.participants.value.some(({ id, moderator }) => id === by && moderator)) return;
    this.self.raiseHand(false);
    this.#notify(t('{name} lowered your hand.', { name: this.state.name(by) || t('A moderator') }));
  }

  #notify(text: string): void {
    if (text !== '') this.notices.show({ topic: 'meeting', text });
  }
}
