/**
 * One media session with the node: owns the peer connection. The node offers and we answer, also when the offer is a
 * renegotiation that the page made itself because new slots appeared: those never reach the node.
 *
 * All negotiation goes through one queue; a change that comes while one runs is part of the next one.
 */
import { record } from '../diagnostics/log';
import type { Slot } from '../bridge/slots';
import type { Received } from '../media/flow';
import { ThumbnailGuard } from '../media/screenlayers';
import { sendParameters, audioParameters } from '../media/sending';
import type { AudioQuality } from '../settings/config';
import { restartAnswer, screenSource, sessionAccept } from './accept';
import { preferring } from './codecs';
import { newConnection, setIceServers } from './iceservers';
import type { Description, Offer, Transport } from './offer';
import { withAudioQuality, withStereoPlayback } from './opus';
import { chunk } from '../loading/chunks';
import { AUDIO, CAMERA, SCREEN, candidateLine, remoteDescription, slotOfMid } from './remote';
import { byRids, encryptsSimulcast, extraSsrcs, hasStreamPerEncoding, layersOnFirstEncoding, ridLines, withEncodings } from './simulcast';

const repairCode = chunk(() => import('../media/repairdelay'));

export interface SessionEvents {
  /** A slot has its track. @param index of the slot */
  track(index: number, track: MediaStreamTrack): void;
  connection(state: RTCPeerConnectionState): void;
}

export interface LocalTracks {
  audio: MediaStreamTrack | null;
  camera: MediaStreamTrack | null;
  screen: MediaStreamTrack | null;
}

/** Sets the transforms of an encrypted meeting. Each method throws if it cannot. */
export interface FrameEncryption {
  encrypt(sender: RTCRtpSender, track: keyof LocalTracks): void;
  /** The receiver drops all frames until `assign`. */
  decrypt(receiver: RTCRtpReceiver): void;
  assign(receiver: RTCRtpReceiver, owner: string, source: string): void;
}

export interface SessionConfig {
  iceServers: RTCIceServer[];
  /** video codecs, the preferred first */
  codecs: readonly string[];
  /** The room may be recorded, and then needs VP8. Its encodings cannot be added later, so any codec gets their SSRCs. */
  recordable: boolean;
  audioQuality: AudioQuality;
  encryption?: FrameEncryption | undefined;
}

const SENDERS = [['audio', AUDIO], ['camera', CAMERA], ['screen', SCREEN]] as const;

/** No event says that a track's size has changed, so it is read at this interval, in ms. */
const SIZE_INTERVAL = 1_000;

export class Session {
  readonly offer: Offer;
  readonly #connection: RTCPeerConnection;
  readonly #rids = byRids(navigator.userAgent);
  readonly #extraSsrcs = extraSsrcs();
  readonly #screenSsrcs = extraSsrcs().slice(0, 1);
  readonly #thumbnailGuard = new ThumbnailGuard();
  readonly #stereo: boolean;
  readonly #encryption: FrameEncryption | undefined;
  /** by the index of their slot */
  readonly #receivers = new Map<number, RTCRtpReceiver>();
  /** whether our own description gets the SSRCs of three encodings */
  readonly #widened: boolean;
  readonly #sizeTimer = setInterval(() => this.#checkSize(), SIZE_INTERVAL);
  #queue: Promise<void> = Promise.resolve();
  #slots: readonly Slot[] = [];
  #negotiated = 0;
  #version = 1;
  #transport: Transport;
  /** the offer's video, in the order of the codecs that we send */
  #video: Description;
  #maxHeight: Record<'camera' | 'screen', number | undefined> = { camera: undefined, screen: undefined };
  #cameraLimit = Infinity;
  #sizes = '';
  #thumbnailWanted = false;
  #thumbnail = false;
  #tracks: LocalTracks = { audio: null, camera: null, screen: null };
  #layers = true;
  #closed = false;

  constructor(offer: Offer, events: SessionEvents, { iceServers, codecs, recordable, audioQuality, encryption }: SessionConfig) {
    this.#encryption = encryption;
    this.offer = { ...offer, audio: withAudioQuality(offer.audio, audioQuality) };
    this.#video = preferring(offer.video, codecs);
    this.#widened = !this.#rids && (!encryption || encryptsSimulcast(navigator.userAgent)) && (recordable || hasStreamPerEncoding(this.#codec()));
    this.#stereo = audioQuality.stereo;
    this.#transport = offer.transport;
    this.#connection = newConnection({ bundlePolicy: 'max-bundle', rtcpMuxPolicy: 'require', iceServers });
    this.#connection.ontrack = ({ track, receiver, transceiver }) => {
      const index = slotOfMid(transceiver.mid ?? '');
      try {
        encryption?.decrypt(receiver);
      } catch (error) {
        console.error('receiver not decrypted', error);
        this.close();
        events.connection('failed');
        return;
      }
      if (index < 0) return;
      this.#receivers.set(index, receiver);
      this.#assign(index);
      events.track(index, track);
    };
    this.#connection.onconnectionstatechange = () => {
      if (!this.#closed) events.connection(this.#connection.connectionState);
    };
  }

  /** Answers the offer. @returns the jingle element to accept with */
  accept(endpoint: string, responder: string, tracks: LocalTracks): Promise<Element> {
    this.#tracks = tracks;
    return this.#run(async () => {
      await this.#offer([]);
      // All senders always send, with or without a track: their SSRCs never change.
      for (const [track, mid] of SENDERS) {
        const transceiver = this.#transceiver(mid)!;
        this.#encryption?.encrypt(transceiver.sender, track);
        transceiver.direction = 'sendonly';
      }
      await this.#applyTracks();
      const sdp = await this.#answer();
      await this.#applyParameters();
      return sessionAccept(this.offer, sdp, endpoint, responder, tracks.screen !== null);
    });
  }

  /** Sets the current slots and negotiates m-lines for new ones. */
  setSlots(slots: readonly Slot[]): void {
    const before = this.#slots;
    this.#slots = slots;
    slots.forEach((slot, index) => slot !== before[index] && this.#assign(index));
    if (slots.length > this.#negotiated) void this.#run(() => this.#negotiateSlots()).catch(report('source map'));
  }

  /** Sets the tracks to send. A null track sends nothing. */
  setTracks(tracks: LocalTracks): void {
    this.#tracks = tracks;
    void this.#run(async () => {
      await this.#applyTracks();
      await this.#applyParameters();
    }).catch(report('local tracks'));
  }

  /** Changes the codec of camera and screen. They keep their SSRCs, and the node sees the change in the packets. */
  setCodecs(order: readonly string[]): void {
    void this.#run(async () => {
      const before = this.#codec();
      this.#video = preferring(this.offer.video, order);
      if (this.#codec() === before) return;
      await this.#negotiate();
      await this.#applyParameters();
    }).catch(report('codecs'));
  }

  /** @returns the jingle element that adds or removes the screen's source */
  shareScreen(endpoint: string, action: 'source-add' | 'source-remove'): Promise<Element> {
    return this.#run(async () =>
      screenSource(this.offer, this.#connection.localDescription?.sdp ?? '', endpoint, action),
    );
  }

  /** Sets the greatest height that any receiver wants of one of our videos. 0 means that nobody is watching. */
  constrain(kind: 'camera' | 'screen', maxHeight: number, thumbnail = false): void {
    this.#maxHeight[kind] = maxHeight;
    if (kind === 'screen') this.#thumbnailWanted = thumbnail;
    this.#updateParameters();
  }

  /** Limits the height of our camera, whatever the receivers want. */
  limitCamera(maxHeight: number): void {
    this.#cameraLimit = maxHeight;
    this.#updateParameters();
  }

  /**
   * Moves to the node's new ICE credentials (`transport-info` with an ice-generation) under the same DTLS association.
   * @param iceServers for the candidates that are gathered now
   * @returns the jingle element with ours; undefined when a newer generation was applied before
   */
  restartIce(transport: Transport, iceServers: RTCIceServer[]): Promise<Element | undefined> {
    return this.#run(async () => {
      if (transport.generation <= this.#transport.generation) return undefined;
      const fingerprint = transport.fingerprint.value === '' ? this.#transport.fingerprint : transport.fingerprint;
      this.#transport = { ...transport, fingerprint };
      setIceServers(this.#connection, iceServers);
      const slots = this.#slots;
      await this.#offer(slots, false);
      const sdp = await this.#answer();
      this.#negotiated = slots.length;
      // Only now: with the new credentials in one step, the browser drops the pair that still carries media.
      for (const candidate of transport.candidates) {
        await this.#connection.addIceCandidate({ candidate: candidateLine(candidate), sdpMid: AUDIO });
      }
      return restartAnswer(this.offer, sdp, transport.generation);
    });
  }

  /** Returns receive counters from one sender's statistics. Those of the whole connection are slow in a large meeting. */
  async received(): Promise<Received> {
    const stats = await this.#sender(AUDIO)?.getStats();
    const all = { bytes: 0, checks: 0, path: '' };
    stats?.forEach((one: Partial<RTCIceCandidatePairStats & RTCTransportStats & { selected: boolean }>) => {
      if (one.type !== 'transport' && one.type !== 'candidate-pair') return;
      // Firefox marks the pair instead.
      const { address, port } = stats.get(stats.get(one.selectedCandidatePairId ?? (one.selected ? one.id! : ''))?.remoteCandidateId) ?? {};
      if (port !== undefined) all.path = `${address} ${port}`;
      all.bytes += one.bytesReceived ?? 0;
      all.checks += (one.requestsReceived ?? 0) + (one.responsesReceived ?? 0);
    });
    return all;
  }

  /** Whether the browser has gathered a relay candidate. */
  relayed(): boolean {
    return this.#connection.localDescription?.sdp.includes(' typ relay') ?? false;
  }

  /** A participant has reported loss on their uplink. */
  expectRepairs(endpoint: string): void {
    for (const [index, receiver] of this.#receivers) {
      if (this.#slots[index]?.owner === endpoint) repairCode.loaded.peek()?.expectRepairs(receiver, performance.now());
    }
  }

  /** Returns all statistics of the peer connection, and fits the jitter buffers to them. */
  async statistics(): Promise<Record<string, unknown>[]> {
    const found: Record<string, unknown>[] = [];
    (await this.#connection.getStats()).forEach((one: Record<string, unknown>) => found.push(one));
    repairCode.loaded.peek()?.awaitRepairs(this.#receivers.values(), found, performance.now());
    return found;
  }

  close(): void {
    this.#closed = true;
    clearInterval(this.#sizeTimer);
    this.#connection.ontrack = null;
    this.#connection.onconnectionstatechange = null;
    this.#connection.close();
    for (const receiver of this.#receivers.values()) this.#encryption?.assign(receiver, '', '');
  }

  #assign(index: number): void {
    const [receiver, slot] = [this.#receivers.get(index), this.#slots[index]];
    if (receiver && slot) this.#encryption?.assign(receiver, slot.owner, slot.source);
  }

  #checkSize(): void {
    const { camera, screen } = this.#tracks;
    // The thumbnail follows only at this interval, because each change costs a keyframe.
    this.#thumbnail = screen !== null && this.#thumbnailWanted && this.#thumbnailGuard.allows(performance.now());
    if (this.#thumbnail) this.#sampleScreen().catch(() => undefined);
    const sizes = [camera, screen].map((track) => track?.getSettings()).map((size) => [size?.width, size?.height, this.#thumbnail]).join();
    if (sizes !== this.#sizes) this.#updateParameters();
    this.#sizes = sizes;
  }

  async #sampleScreen(): Promise<void> {
    const frames = [0, 0];
    (await this.#sender(SCREEN)?.getStats())?.forEach(({ type, rid, ssrc, framesSent = 0 }: RTCOutboundRtpStreamStats) => {
      if (type === 'outbound-rtp') frames[Number(rid === '2' || ssrc === this.#screenSsrcs[0]![0])] = framesSent;
    });
    this.#thumbnailGuard.sample(frames, performance.now());
  }

  #updateParameters(): void {
    void this.#run(() => this.#applyParameters()).catch(report('sender parameters'));
  }

  async #negotiateSlots(): Promise<void> {
    if (this.#slots.length > this.#negotiated) await this.#negotiate();
  }

  async #negotiate(): Promise<void> {
    const slots = this.#slots;
    await this.#offer(slots);
    await this.#answer();
    this.#negotiated = slots.length;
  }

  #offer(slots: readonly Slot[], withCandidates = true): Promise<void> {
    const sdp = remoteDescription({
      offer: { ...this.offer, video: this.#video },
      transport: this.#transport,
      slots,
      version: this.#version++,
      withCandidates,
      camera: this.#rids ? ridLines() : [],
      screen: this.#rids ? ridLines(2) : [],
      encrypted: this.#encryption !== undefined,
    });
    return this.#connection.setRemoteDescription({ type: 'offer', sdp });
  }

  async #answer(): Promise<string> {
    const { sdp: created = '' } = await this.#connection.createAnswer();
    const sdp = this.#stereo ? withStereoPlayback(created) : created;
    const widened = this.#widened ? withEncodings(withEncodings(sdp, CAMERA, this.#extraSsrcs), SCREEN, this.#screenSsrcs) : sdp;
    try {
      await this.#connection.setLocalDescription({ type: 'answer', sdp: widened });
    } catch (error) {
      if (widened === sdp) throw error;
      console.warn('one encoding only', error);
      await this.#connection.setLocalDescription({ type: 'answer', sdp });
      return sdp;
    }
    return widened;
  }

  /** The first codec of the offer that the browser has: it is the one that is sent. */
  #codec(): string {
    const can = new Set((RTCRtpSender.getCapabilities('video')?.codecs ?? []).map(({ mimeType }) => mimeType.toLowerCase()));
    const { payloads } = this.#video;
    return (payloads.find(({ name }) => can.has(`video/${name.toLowerCase()}`)) ?? payloads[0])?.name ?? '';
  }

  #transceiver(mid: string): RTCRtpTransceiver | undefined {
    return this.#connection.getTransceivers().find((transceiver) => transceiver.mid === mid);
  }

  #sender(mid: string): RTCRtpSender | undefined {
    return this.#transceiver(mid)?.sender;
  }

  async #applyTracks(): Promise<void> {
    const noVideo = this.#encryption !== undefined && this.#codec().toLowerCase() !== 'vp8';
    const tracks = noVideo ? { ...this.#tracks, camera: null, screen: null } : this.#tracks;
    for (const [name, mid] of SENDERS) {
      const sender = this.#sender(mid);
      if (sender && sender.track !== tracks[name]) await sender.replaceTrack(tracks[name]);
    }
  }

  async #applyParameters(): Promise<void> {
    const audioSender = this.#sender(AUDIO);
    const first = audioSender && audioParameters(audioSender.getParameters());
    if (first) await audioSender.setParameters(first);
    await this.#apply('camera', CAMERA);
    await this.#apply('screen', SCREEN);
  }

  async #apply(kind: 'camera' | 'screen', mid: string): Promise<void> {
    const sender = this.#sender(mid);
    if (!sender?.track) return;
    const { width = 0, height = 0 } = sender.track.getSettings();
    const limit = kind === 'camera' ? this.#cameraLimit : Infinity;
    const wanted = {
      kind,
      codec: this.#codec(),
      layersOnFirst: layersOnFirstEncoding(navigator.userAgent),
      maxHeight: limit === Infinity ? this.#maxHeight[kind] : Math.min(this.#maxHeight[kind] ?? limit, limit),
      limited: limit < Infinity,
      thumbnail: this.#thumbnail,
      captured: { width, height },
    };
    const changed = sendParameters(sender.getParameters(), wanted, this.#layers);
    if (!changed) return;
    try {
      await sender.setParameters(changed);
    } catch (error) {
      if (!this.#layers || this.#closed) throw error;
      // This browser does not support the scalability mode.
      this.#layers = false;
      const plain = sendParameters(sender.getParameters(), wanted, false);
      if (plain) await sender.setParameters(plain);
    }
  }

  #run<T>(task: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(() => {
      if (this.#closed) throw new Closed('session closed');
      return task();
    });
    this.#queue = done.then(
      () => undefined,
      () => undefined,
    );
    return done;
  }
}

/** The error with which the tasks of a closed session reject. */
export class Closed extends Error {}

function report(what: string): (error: unknown) => void {
  return (error) => {
    if (error instanceof Closed) return;
    console.error(`${what} not applied`, error);
    record('session-failed', error);
  };
}
