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
import { Devices } from '../media/devices';
import { roomTitle } from '../settings/address';
import type { Config } from '../settings/config';
import type { Muted } from '../xmpp/moderation';
import {
  isMuted,
  isSharing,
  leavePresence,
  ownPresence,
  readPresence,
  type RoomPresence,
  type SourceInfo,
} from '../xmpp/muc';
import { configurationIq, passwordIq, readPassword } from '../xmpp/lock';
import { bare, endpointOf, resource } from '../xmpp/names';
import { readServices, servicesIq } from '../xmpp/services';
import { RequestError, refuse } from '../xmpp/iq';
import { Stream } from '../xmpp/stream';
import { attribute } from '../xmpp/xml';
import { Conversation } from './conversation';
import { explain } from './endings';
import { JoinFlow } from './join';
import { awaitInvitation } from './invitation';
import { MediaRoom } from './media';
import { Moderation, explainMuted } from './moderation';
import { Person } from './person';
import { FOCUS, answerTo } from './requests';
import { Stage } from './stage';
import { State } from './state';
import { Ticket } from './ticket';
import { t } from '../settings/language';

/** Well below the 30 s for which a restored room waits for its moderator. */
const REJOIN_MAX = 10_000;
const LEAVE_WAIT = 1_000;
const NOTICE_DURATION = 6_000;
/** A stream that was opened on the prejoin screen is closed after this time. */
const PREPARED_TIMEOUT = 300_000;
/** XEP-0045: removed because the service shuts down */
const SHUTDOWN = '332';

export class Meeting {
  readonly state = new State();
  readonly stage = new Stage(this.state);
  readonly devices: Devices;
  readonly media: MediaRoom;
  readonly moderation: Moderation;
  readonly person: Person;
  /** JID of the room */
  readonly room: string;
  readonly #conversation: Conversation;
  readonly #joinFlow: JoinFlow;
  readonly #ticket: Ticket;
  readonly #codecs: readonly string[];
  #stream: Stream | undefined;
  #bound = false;
  #prepared: ReturnType<typeof setTimeout> | undefined;
  #failures = 0;
  #rejoin: ReturnType<typeof setTimeout> | undefined;
  #notice: ReturnType<typeof setTimeout> | undefined;
  #joined = false;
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
    this.#conversation = new Conversation(this.state, this.room, config.subject, (stanza) => this.#stream?.send(stanza));
    this.moderation = new Moderation(this.state, this.room, (iq) => {
      this.#request(iq).catch(() => this.#notify(t('That was not possible.')));
    });
    this.#codecs = supportedCodecs(config.codecs, receivable());
    this.devices = new Devices(config.resolution);
    this.devices.microphoneOn.value = !config.startWithAudioMuted;
    this.devices.cameraOn.value = !config.startWithVideoMuted;
    this.media = new MediaRoom(this.state, this.devices, config.codecs, {
      request: (iq) => this.#request(iq),
      moves: (base) => this.#stream?.move(base),
      // A machine that is down or hangs closes no socket.
      flows: (flowing) => (flowing ? this.#stream?.trust() : this.#stream?.suspect()),
      screenRefused: () => {
        this.devices.stopScreen();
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
    void this.devices.start();
    this.#stop.push(
      effect(() => this.#announce(this.#sources())),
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
    return this.#joined && this.#conversation.sendMessage(body, to);
  }

  raiseHand(up: boolean): void {
    this.state.hand.value = up ? Date.now() : 0;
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
    this.devices.stop();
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
    this.devices.stop();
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
    const { microphoneOn, microphone, camera, screen } = this.devices;
    const endpoint = this.state.endpoint.value;
    return {
      [`${endpoint}-a0`]: { muted: !microphoneOn.value || microphone.value === null },
      [`${endpoint}-v0`]: { muted: camera.value === null },
      ...(screen.value ? { [`${endpoint}-v1`]: { muted: false, videoType: 'desktop' } } : {}),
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
    this.#conversation.take(message);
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
    this.state.setParticipant({
      id: presence.nick,
      name: presence.displayName,
      moderator: presence.moderator,
      jid: presence.jid,
      audioMuted: isMuted(presence.sources, 'a'),
      videoMuted: isMuted(presence.sources, 'v'),
      sharing: isSharing(presence.sources),
      hand: presence.hand,
    });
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
    // Announce what changed while the join was pending.
    this.#announce(this.#sources());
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
    if (what === 'audio') void this.devices.setMicrophone(false);
    if (what === 'video') void this.devices.setCamera(false);
    if (what === 'screen') this.devices.stopScreen();
  }

  #notify(notice: string): void {
    this.state.notice.value = notice;
    clearTimeout(this.#notice);
    this.#notice = setTimeout(() => (this.state.notice.value = ''), NOTICE_DURATION);
  }

  #request(iq: Element): Promise<Element> {
    return this.#stream ? this.#stream.request(iq) : Promise.reject(new RequestError('closed'));
  }
}
