/** Namespaces, and the parts of a JID. */
export const NS = {
  bind: 'urn:ietf:params:xml:ns:xmpp-bind',
  captions: 'urn:atoll:captions',
  broadcast: 'urn:atoll:broadcast',
  caps: 'http://jabber.org/protocol/caps',
  chat: 'urn:atoll:chat',
  colibri: 'http://jitsi.org/protocol/colibri',
  correct: 'urn:xmpp:message-correct:0',
  data: 'jabber:x:data',
  delay: 'urn:xmpp:delay',
  disco: 'http://jabber.org/protocol/disco#info',
  displayName: 'http://jitsi.org/protocol/display-name',
  dtls: 'urn:xmpp:jingle:apps:dtls:0',
  extdisco: 'urn:xmpp:extdisco:2',
  e2ee: 'urn:atoll:e2ee',
  error: 'urn:atoll:error',
  fallback: 'urn:xmpp:fallback:0',
  fasten: 'urn:xmpp:fasten:0',
  focus: 'http://jitsi.org/protocol/focus',
  framing: 'urn:ietf:params:xml:ns:xmpp-framing',
  glance: 'urn:atoll:glance',
  group: 'urn:xmpp:jingle:apps:grouping:0',
  ice: 'urn:xmpp:jingle:transports:ice-udp:1',
  jibri: 'http://jitsi.org/protocol/jibri',
  jingle: 'urn:xmpp:jingle:1',
  jitmeet: 'http://jitsi.org/jitmeet',
  jingleErrors: 'urn:xmpp:jingle:errors:1',
  login: 'urn:atoll:login',
  management: 'urn:xmpp:sm:3',
  moderate: 'urn:xmpp:message-moderate:1',
  move: 'urn:atoll:move:0',
  muc: 'http://jabber.org/protocol/muc',
  mucAdmin: 'http://jabber.org/protocol/muc#admin',
  mucOwner: 'http://jabber.org/protocol/muc#owner',
  mucUser: 'http://jabber.org/protocol/muc#user',
  muteAudio: 'http://jitsi.org/jitmeet/audio',
  muteScreen: 'http://jitsi.org/jitmeet/desktop',
  muteVideo: 'http://jitsi.org/jitmeet/video',
  nick: 'http://jabber.org/protocol/nick',
  occupantId: 'urn:xmpp:occupant-id:0',
  ping: 'urn:xmpp:ping',
  recording: 'urn:atoll:recording',
  retract: 'urn:xmpp:message-retract:1',
  rtcpFeedback: 'urn:xmpp:jingle:apps:rtp:rtcp-fb:0',
  rtp: 'urn:xmpp:jingle:apps:rtp:1',
  rtpExtensions: 'urn:xmpp:jingle:apps:rtp:rtp-hdrext:0',
  sasl: 'urn:ietf:params:xml:ns:xmpp-sasl',
  sources: 'urn:xmpp:jingle:apps:rtp:ssma:0',
  standby: 'urn:atoll:standby',
  stanzas: 'urn:ietf:params:xml:ns:xmpp-stanzas',
  startMuted: 'http://jitsi.org/jitmeet/start-muted',
  storedRoom: 'urn:atoll:room',
  ticket: 'urn:atoll:ticket',
} as const;

export function bare(jid: string): string {
  const at = jid.indexOf('/');
  return at < 0 ? jid : jid.slice(0, at);
}

export function domainOf(jid: string): string {
  return bare(jid).split('@').at(-1)!;
}

export function resource(jid: string): string {
  const at = jid.indexOf('/');
  return at < 0 ? '' : jid.slice(at + 1);
}

/**
 * The endpoint id of a client, which is its nick in every room: the first 8 hex digits of its JID. A server that
 * hands out other names gets a random one.
 */
export function endpointOf(jid: string, random: () => number = Math.random): string {
  const head = jid.slice(0, 8);
  if (/^[0-9a-f]{8}$/.test(head)) return head;
  return Math.floor(random() * 0x100000000).toString(16).padStart(8, '0');
}

/** The nick of the room's focus. */
export const FOCUS = 'focus';
