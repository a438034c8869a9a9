/**
 * The media of a meeting: at most one Jingle session with its bridge channel at a time. The node starts it and may end
 * it at any time; when it fails we end it ourselves and ask for a fresh one.
 */
import { effect, type ReadonlySignal } from '@preact/signals';
import { log, record } from '../diagnostics/log';
import { Channel } from '../bridge/channel';
import { cameraOf, endpointMessage, lowerHandMessage, screenOf, SESSION_REQUEST, sourceVideoType, textMessage, type BridgeMessage } from '../bridge/messages';
import { reactionsMessage } from '../bridge/reactions';
import { applyMap } from '../bridge/slots';
import { topologyRequest } from '../bridge/topology';
import { earlyMessage, iceRestart, sessionTerminate } from '../jingle/accept';
import { encryptable } from '../jingle/encryptable';
import { readOffer, readTransport, type NamedStandby, type Offer, type Transport } from '../jingle/offer';
import { Closed, Session, type FrameEncryption, type LocalTracks } from '../jingle/session';
import type { Budget } from '../layout/budget';
import { watchFlow } from '../media/flow';
import type { LocalMedia } from '../media/local';
import { base, underBase } from '../settings/basepath';
import type { Config } from '../settings/config';
import { NS } from '../xmpp/names';
import { answer, refuse, RequestError } from '../xmpp/iq';
import { readServices, servicesIq } from '../xmpp/services';
import { attribute, child, x } from '../xmpp/xml';
import { SendCodecs } from './codecs';
import type { MeetingEncryption } from './encryption';
import { ConnectionQuality } from './quality';
import { LocalQuality } from './localquality';
import { Reactions } from './reactions';
import { Sizes } from './sizes';
import type { State } from '../state/state';
import { explainUnreachable } from './unreachable';

/** The parties of a Jingle exchange. */
export interface Context {
  /** own endpoint id */
  endpoint: string;
  /** own full JID */
  responder: string;
  /** occupant JID of the focus */
  focus: string;
}

const RESTART_MIN = 2_000;
const RESTART_MAX = 60_000;
/** A session that was connected for this long resets the restart back-off. */
const STABLE_AFTER = 30_000;
/** How long an ICE restart may take. A node that takes over a session starts one by itself. */
const ICE_RESTART_TIMEOUT = 3_000;
/** TURN credentials are valid for a day, and the relays' nodes come and go. */
export const ICE_SERVERS_INTERVAL = 3_600_000;
/** Keeps the encrypted texts of embedding sites apart from chat messages. */
const TEXT_CONTEXT = 'endpoint text';

/** What the media session needs from the meeting. */
export interface MediaHost {
  /** Sends an IQ and resolves with its result. */
  request(iq: Element): Promise<Element>;
  /** The node rejected our screen's source. */
  screenRefused(): void;
  /** Our session moves to the node with these WebSockets. */
  moves(base: string): void;
  /** The session has a new standby, or none. */
  standby(standby: NamedStandby | undefined): void;
  /** Media arrives from another address, which may be the standby's. */
  rerouted(): void;
  /** Incoming media has stopped or resumed. */
  flows(flowing: boolean): void;
  /** A participant asks us to lower our hand. */
  lowerHand(by: string): void;
  /** The node has sent a caption, or refused one. */
  transcribed(payload: unknown): void;
  /** A request of the user was dropped, because the bridge channel is not open. */
  unsent(): void;
  readonly budget: ReadonlySignal<Budget>;
  readonly encryption?: MeetingEncryption | undefined;
}

export class MediaRoom {
  readonly codecs: SendCodecs;
  readonly reactions: Reactions;
  readonly sizes = new Sizes((message) => this.#sendConstraints(message));
  readonly #quality: ConnectionQuality;
  readonly #localQuality: LocalQuality;
  #iceServers: RTCIceServer[] = [];
  #session: Session | undefined;
  #channel: Channel | undefined;
  #context: Context | undefined;
  #stop: (() => void)[] = [];
  #restartDelay = RESTART_MIN;
  #restart: ReturnType<typeof setTimeout> | undefined;
  #connectedAt = 0;
  /** the session that was connected last */
  #connected: Session | undefined;
  #watching = false;
  #silent = false;
  #resumedAt = -Infinity;
  /** whether the latest transport names a standby */
  #armed = false;

  constructor(
    private readonly state: State,
    private readonly local: LocalMedia,
    private readonly config: Pick<Config, 'codecs' | 'audioQuality' | 'recording' | 'hosts' | 'adaptive'>,
    private readonly host: MediaHost,
  ) {
    this.codecs = new SendCodecs(config.codecs);
    this.#quality = new ConnectionQuality(state);
    this.#localQuality = new LocalQuality(state, this.#quality, config.adaptive);
    this.reactions = new Reactions(state, (reactions) => this.#channel?.send(reactionsMessage(reactions, Date.now())));
  }

  /** Handles a Jingle request of the focus. @returns the answer to send */
  jingle(iq: Element, jingle: Element, context: Context): Element {
    const action = attribute(jingle, 'action');
    if (action === 'session-initiate') return this.#initiate(iq, jingle, context);
    const session = this.#session;
    if (!session || session.offer.sid !== attribute(jingle, 'sid')) {
      return refuse(iq, 'cancel', 'item-not-found', x('unknown-session', { xmlns: NS.jingleErrors }));
    }
    switch (action) {
      case 'session-terminate':
        this.end();
        break;
      case 'transport-info':
        this.#transportInfo(session, jingle);
        break;
    }
    // All other actions concern sources, which we learn from source maps instead.
    return answer(iq);
  }

  /** Asks for the TURN servers. They depend on the node, and their credentials expire. If that fails, the previous ones stay. */
  async fetchIceServers(): Promise<void> {
    this.#iceServers = await this.host.request(servicesIq(this.config.hosts.domain)).then(readServices, () => this.#iceServers);
    record('turn-servers', this.#iceServers.flatMap(({ urls }) => urls).length);
  }

  /** @returns a function that stops renewing */
  renewIceServers(): () => void {
    const timer = setInterval(() => void this.fetchIceServers(), ICE_SERVERS_INTERVAL);
    return () => clearInterval(timer);
  }

  /** Subscribes to the node's topology messages. @returns a function that unsubscribes */
  watchNetwork(): () => void {
    this.#watching = true;
    this.#channel?.send(topologyRequest(true));
    return () => {
      this.#watching = false;
      this.#channel?.send(topologyRequest(false));
      this.state.topology.value = null;
    };
  }

  /** Asks a participant to lower their hand. Clients obey only moderators. @param endpoint '' for everyone */
  askToLowerHand(endpoint: string): void {
    if (!this.#channel?.send(lowerHandMessage(endpoint)) && this.state.participants.peek().length > 0) this.host.unsent();
  }

  /** Sends a text to the site that embeds a participant's page. @param endpoint '' for everyone */
  sendText(endpoint: string, text: string): void {
    const { encryption } = this.host;
    const send = (content: string | undefined): unknown => content !== undefined && this.#channel?.send(textMessage(endpoint, content));
    if (encryption) void encryption.seal(text, endpoint, TEXT_CONTEXT).then(send);
    else send(text);
  }

  /** @returns whether the bridge channel is open */
  sendTo(endpoint: string, payload: object): boolean {
    return this.#channel?.send(endpointMessage(endpoint, payload)) ?? false;
  }

  /** Frees the slots of a participant who has left. */
  gone(endpoint: string): void {
    this.#quality.forget(endpoint);
    const slots = this.state.slots.value;
    if (!slots.some(({ owner }) => owner === endpoint)) return;
    this.state.slots.value = slots.map((slot) => (slot.owner === endpoint ? { ...slot, owner: '', source: '' } : slot));
  }

  /** The XMPP stream has resumed. If media is still silent, our address has probably changed. @param moved it resumed at another node */
  resumed(moved: boolean): void {
    const session = this.#session;
    this.#resumedAt = performance.now();
    // A planned hand-over does not count as `moved`.
    void this.fetchIceServers();
    if (!session || !this.#silent) return;
    clearTimeout(this.#restart);
    if (moved) this.#restart = setTimeout(() => this.#restartNow(session, 'connectivity-error'), ICE_RESTART_TIMEOUT);
    else this.#restartIce(session);
  }

  /** Requests an ICE restart over our new addresses. If the node rejects it or it does not connect, requests a new session. */
  #restartIce(session: Session): void {
    const context = this.#context;
    if (session !== this.#session || !context) return;
    const replaceSession = (): void => this.#restartNow(session, 'connectivity-error');
    this.#restart = setTimeout(replaceSession, ICE_RESTART_TIMEOUT);
    this.#request(context, iceRestart(session.offer)).catch(() => {
      if (this.#silent) replaceSession();
    });
  }

  end(): void {
    for (const stop of this.#stop.splice(0)) stop();
    clearTimeout(this.#restart);
    this.sizes.end();
    this.#quality.end();
    this.#setStandby(undefined);
    this.#channel?.close();
    this.host.encryption?.setBridge(false);
    this.#session?.close();
    this.#channel = undefined;
    this.#session = undefined;
    this.state.slots.value = [];
    this.state.tracks.value = new Map();
    this.state.dominant.value = '';
    this.state.mediaLost.value = false;
    this.state.channelBlocked.value = false;
    this.#silent = false;
    this.state.session.value = 'none';
    this.state.topology.value = null;
  }

  #initiate(iq: Element, jingle: Element, context: Context): Element {
    let offer: Offer;
    let encryption: FrameEncryption | undefined;
    try {
      encryption = this.host.encryption?.frames;
      offer = encryption ? encryptable(readOffer(jingle)) : readOffer(jingle);
    } catch (error) {
      console.error('offer refused', error);
      record('session-failed', error);
      return refuse(iq, 'modify', 'bad-request');
    }
    if (this.#session?.offer.sid === offer.sid) return refuse(iq, 'cancel', 'service-unavailable');
    if (offer.transport.socket !== '') this.host.moves(offer.transport.socket);
    this.end();
    this.#context = context;
    if (offer.startMuted.audio) void this.local.devices.setMicrophone(false);
    if (offer.startMuted.video) void this.local.devices.setCamera(false);
    const session: Session = new Session(
      offer,
      {
        track: (index, track) => {
          if (session === this.#session) this.state.tracks.value = new Map(this.state.tracks.value).set(index, track);
        },
        connection: (state) => {
          if (session === this.#session) this.#connectionState(session, state);
        },
      },
      { iceServers: this.#iceServers, codecs: this.codecs.order.peek(), recordable: this.config.recording.file || this.config.recording.stream, audioQuality: this.config.audioQuality, encryption },
    );
    this.#session = session;
    this.#stop.push(watchFlow(() => session.received(), (flowing) => this.#flows(flowing), () => this.#armed && this.host.rerouted()));
    record('session-begun', encryption ? 'encrypted' : 'clear');
    this.state.session.value = 'begun';
    this.#openChannel(session, context);
    void this.#accept(session, context);
    return answer(iq);
  }

  async #accept(session: Session, context: Context): Promise<void> {
    const { audio, camera, screen } = this.local;
    const tracks = (): LocalTracks => ({ audio: audio.value, camera: camera.value, screen: screen.video.value });
    try {
      const first = tracks();
      const accept = await session.accept(context.endpoint, context.responder, first);
      if (session !== this.#session) return;
      this.#stop.push(effect(() => session.setTracks(tracks())));
      this.#stop.push(effect(() => session.setCodecs(this.codecs.order.value)));
      this.#stop.push(effect(() => session.limitCamera(this.host.budget.value.sentHeight)));
      await this.#request(context, accept);
      if (session === this.#session) this.#followScreen(session, context, first.screen !== null);
    } catch (error) {
      if (error instanceof Closed || session !== this.#session) return;
      this.#logFailure('session not accepted', error);
      record('session-failed', error);
      this.#scheduleRestart(session, 'failed-application');
    }
  }

  /** Signals to the node when screen sharing starts and stops. @param announced whether the node already knows the screen's source */
  #followScreen(session: Session, context: Context, announced: boolean): void {
    let last: Promise<unknown> = Promise.resolve();
    this.#stop.push(
      effect(() => {
        const sharing = this.local.screen.video.value !== null;
        if (sharing === announced) return;
        announced = sharing;
        last = last.then(async () => {
          const jingle = await session.shareScreen(context.endpoint, sharing ? 'source-add' : 'source-remove');
          await this.#request(context, jingle);
        }).catch((error: unknown) => {
          if (error instanceof Closed || session !== this.#session) return;
          this.#logFailure('screen', error);
          if (!sharing) return;
          announced = false;
          this.host.screenRefused();
        });
      }),
    );
  }

  #openChannel(session: Session, context: Context): void {
    const url = channelURL(session.offer.transport);
    if (url === '') return;
    const camera = cameraOf(context.endpoint);
    const screen = screenOf(context.endpoint);
    const announceCamera = (): void => void channel.send(sourceVideoType(camera, this.local.camera.value ? 'camera' : 'none'));
    const announceScreen = (): void => {
      if (this.local.screen.video.value) channel.send(sourceVideoType(screen, 'desktop'));
    };
    const subscribeAudio = (): void => {
      const include = this.state.namedAudio.value;
      if (include) channel.send({ colibriClass: 'ReceiverAudioSubscription', all: true, include });
    };
    const channel: Channel = new Channel(url, {
      blocked: () => (this.state.channelBlocked.value = true),
      open: () => {
        record('channel', 'open');
        this.state.channelBlocked.value = false;
        this.host.encryption?.setBridge(true);
        this.sizes.begin();
        announceCamera();
        announceScreen();
        subscribeAudio();
        channel.send(SESSION_REQUEST);
        if (this.#watching) channel.send(topologyRequest(true));
      },
      interrupted: () => {
        record('channel', 'closed');
        this.host.encryption?.setBridge(false);
      },
      message: (message) => {
        if (session === this.#session) this.#message(session, context, message);
      },
    });
    this.#channel = channel;
    this.sizes.prepare();
    this.#stop.push(effect(announceCamera), effect(announceScreen), effect(subscribeAudio));
    this.#stop.push(this.#localQuality.measure(() => session.statistics(), (message) => channel.send(message)));
  }

  /** A node that has the constraints before the channel opens starts the video a round trip earlier. */
  #sendConstraints(message: object): void {
    if (this.#channel?.wasOpen) this.#channel.send(message);
    else if (this.#session && this.#context) {
      // If this fails, the channel repeats them.
      this.#request(this.#context, earlyMessage(this.#session.offer, message)).catch(() => undefined);
    }
  }

  #message(session: Session, { endpoint }: Context, message: BridgeMessage): void {
    switch (message.class) {
      case 'map': {
        const { slots } = applyMap(this.state.slots.value, message.kind, message.mappings);
        this.state.slots.value = slots;
        session.setSlots(slots);
        return;
      }
      case 'dominant':
        this.state.dominant.value = message.silence ? '' : message.endpoint;
        return;
      case 'connectivity':
        this.state.setLost(message.endpoint, !message.active);
        return;
      case 'constraints':
        if (message.source === cameraOf(endpoint)) session.constrain('camera', message.maxHeight);
        if (message.source === screenOf(endpoint)) session.constrain('screen', message.maxHeight, message.thumbnail);
        return;
      case 'reactions':
        if (this.state.participants.value.some(({ id }) => id === message.endpoint)) this.reactions.show(message.endpoint, message.reactions);
        return;
      case 'lower-hand':
        this.host.lowerHand(message.endpoint);
        return;
      case 'text':
        void this.#text(message.endpoint, message.text);
        return;
      case 'keys':
        this.host.encryption?.takeFromBridge(message.endpoint, message.payload);
        return;
      case 'transcriber':
        this.host.transcribed(message.payload);
        return;
      case 'session':
        record('session-id', message.id);
        this.state.sessionId.value = log.session = message.id;
        return;
      case 'topology':
        if (this.#watching) this.state.topology.value = message.topology;
        return;
      case 'hello': // a new channel, on which the node reports lost participants again
        this.state.lost.value = new Set();
        this.#localQuality.setLimitedSources([], []);
        return;
      case 'downlink':
        this.#localQuality.setLimitedSources(message.reduced, message.suspended, message.overloaded);
        return;
      case 'loss':
        if (message.loss > 0) session.expectRepairs(message.endpoint);
        if (this.state.participants.value.some(({ id }) => id === message.endpoint)) this.#quality.reportLoss(message.endpoint, message.loss);
        return;
      case 'forwarded':
        return;
    }
  }

  async #text(from: string, content: string): Promise<void> {
    const { encryption } = this.host;
    // The node does not say whether the message was for us alone.
    const text = encryption ? ((await encryption.open(from, content, true, TEXT_CONTEXT)) ?? (await encryption.open(from, content, false, TEXT_CONTEXT))) : content;
    if (text !== undefined) this.state.endpointText.value = { from, text };
  }

  #request(context: Context, jingle: Element): Promise<Element> {
    return this.host.request(x('iq', { xmlns: 'jabber:client', to: context.focus, type: 'set' }, jingle));
  }

  /** It is no fault that a request fails because we have left, or the stream has ended. */
  #logFailure(what: string, error: unknown): void {
    const closed = error instanceof RequestError && error.condition === 'closed';
    if (!closed && this.state.phase.peek() !== 'left') console.error(what, error);
  }

  #transportInfo(session: Session, jingle: Element): void {
    const content = child(jingle, 'content');
    const element = content && child(content, 'transport', NS.ice);
    const transport = element && readTransport(element);
    const context = this.#context;
    if (!transport || !context || transport.generation <= 0 || transport.ufrag === '') return;
    if (transport.socket !== '') this.host.moves(transport.socket);
    record('ice-restart', transport.generation);
    this.#setStandby(transport.standby);
    // A restart that follows a resumption comes from the node that has taken the session over.
    const takenOver = performance.now() - this.#resumedAt < ICE_RESTART_TIMEOUT;
    if (transport.channel !== '') this.#channel?.move(channelURL(transport), this.#silent || takenOver);
    // A standby needs a TURN server that outlives this node. A restart in place may follow the death of the first server, and Chromium
    // would not use the second for 2.5 s. Other restarts have no time to ask.
    const inPlace = !takenOver && transport.socket === '';
    const prepared = transport.standby || (inPlace && session.relayed()) ? this.fetchIceServers() : Promise.resolve();
    prepared
      .then(() => session.restartIce(transport, this.#iceServers))
      .then((info) => info && this.#request(context, info))
      .catch((error: unknown) => {
        if (session === this.#session) this.#logFailure('ice restart', error);
      });
  }

  #setStandby(standby: NamedStandby | undefined): void {
    if (standby || this.#armed) this.host.standby(standby);
    this.#armed = standby !== undefined;
  }

  #flows(flowing: boolean): void {
    record('media-flows', flowing);
    this.#silent = !flowing;
    if (flowing) clearTimeout(this.#restart);
    this.host.flows(flowing);
  }

  #connectionState(session: Session, state: RTCPeerConnectionState): void {
    record('connection', state);
    this.state.mediaLost.value = state === 'disconnected' || state === 'failed';
    if (state === 'connected') {
      this.#connectedAt = Date.now();
      this.#connected = session;
      clearTimeout(this.#restart);
      this.state.session.value = 'connected';
      this.state.unreachable.value = '';
    }
    if (state !== 'failed') return;
    void this.fetchIceServers();
    if (this.#connected !== session) {
      this.state.unreachable.value = explainUnreachable(this.#iceServers.length > 0, session.relayed());
    }
    this.#scheduleRestart(session, 'connectivity-error');
  }

  /** Ends the session and requests a new one, with exponential back-off. */
  #scheduleRestart(session: Session, reason: string): void {
    if (this.#connectedAt > 0 && Date.now() - this.#connectedAt > STABLE_AFTER) this.#restartDelay = RESTART_MIN;
    this.#connectedAt = 0;
    const delay = this.#restartDelay * (0.5 + Math.random() / 2);
    this.#restartDelay = Math.min(this.#restartDelay * 2, RESTART_MAX);
    clearTimeout(this.#restart);
    this.#restart = setTimeout(() => this.#restartNow(session, reason), delay);
  }

  #restartNow(session: Session, reason: string): void {
    const context = this.#context;
    if (session !== this.#session || !context) return;
    const terminate = sessionTerminate(session.offer, reason, true);
    record('session-replaced', reason);
    this.end();
    // The node answers in order, so the next offer finds the new servers.
    void this.fetchIceServers();
    this.#request(context, terminate).catch((error: unknown) => this.#logFailure('restart refused', error));
  }
}

function channelURL({ channel }: Transport): string {
  return channel === '' ? '' : underBase(base(), channel);
}
