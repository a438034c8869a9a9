// Package focus implements the conference focus, the role that Jicofo has in Jitsi. The focus answers conference
// requests, invites each participant to a Jingle media session, tracks the sources that the participant sends, and
// forwards mute requests. Each node is the focus for its own clients.
//
// It is an engine package without sockets, goroutines or clocks. Time is an argument, and the result is a list of
// [Effect] values that the caller applies in order.
//
// # Conference requests
//
// Before it joins, a client asks whether it may use the room, either with an IQ to focus.<domain>
// ([RequestHandler.HandleIQ]) or with an HTTP POST that has a JSON body ([RequestHandler.HandleJSON]). Both are
// stateless: the answer is derived from the domain alone.
//
// # Participants
//
// A [Participant] is the focus's state for one client. It sends its stanzas from <room>/focus, because the client
// recognises the focus by that nick. The calls come in this order:
//
//	Joined     queries the client's features (disco#info on the caps node of its presence, XEP-0115), unless they
//	           are cached, and emits Features. After 15 s without a reply it assumes the minimal set: audio and video.
//	Invite     sends session-initiate (XEP-0166, 0167, 0176, 0320, 0338, 0339) once the features are known.
//	HandleIQ   emits Accepted for session-accept, SourcesAdded for source-add, SourcesRemoved for source-remove and
//	           Terminated for session-terminate. If Terminated has Restart set, the client waits for another Invite,
//	           which creates a session with a new sid.
//	Terminate  ends the session from the server's side.
//
// Every client request gets a result or an error, which is the first effect. A reply from the client is accepted only
// if it comes from the client's own JID, has the id of a pending request, and arrives within 15 s.
//
// # Offer
//
// The offer has one audio content and one video content, each only if the client has the matching feature. Both have
// creator=initiator and senders=both, are bundled, and carry the same transport. Opus has payload type 111. The video
// codecs are those of [Config].Codecs, in that order, each with a payload type for media and one for RTX:
//
//	AV1 41, 42   VP8 100, 96   H264 107, 99   VP9 101, 97
//
// The RTP header extensions are 1 (audio level), 3 (absolute send time), 5 (transport-wide sequence number) and, if AV1
// is offered, 11 (dependency descriptor). The mid and rid extensions are not offered, because media is demultiplexed by
// SSRC. The offer has setup=actpass, and the client must take the active DTLS role.
//
// The transport names the WebSocket of the bridge channel. With [Transport].SCTP, the offer has a third bundled content
// instead, named data, whose transport has an sctpmap (XEP-0343). No offer has both, because lib-jitsi-meet would then
// take SCTP unless it is configured otherwise, and an SCTP association does not survive a hand-over.
//
// Until that channel is open, the web client sends its video constraints as a json-message in a session-info
// ([BridgeMessage]), which saves a round trip.
//
// The offer contains no participant's sources. A client that supports SSRC rewriting learns them on the bridge channel.
// Any other client gets them by source-add after it has accepted the session ([Participant.Signal]).
//
// Each content has one source for the SSRC from which the node sends its RTCP reports, with owner jvb and msid
// mixedmslabel, as in Jicofo's offer. This source is required: if the first offer has no msid, Chromium considers every
// later answer incomplete and requests renegotiation endlessly, and lib-jitsi-meet then renegotiates thirty times a
// second.
//
// # Sources
//
// The client announces its sources as SSRCs and SSRC groups. An FID group pairs a stream with its RTX stream, and a SIM
// group lists the simulcast encodings of a source, lowest resolution first. The streams of one source name become one
// [room.Source]. An announcement is atomic, and is rejected in these cases:
//
//	the name belongs to another endpoint                                     forbidden
//	the name is malformed, or is that of the other media kind                bad-request
//	this participant already uses the name or an SSRC, or an SSRC repeats    bad-request
//	a group refers to a stream that is not in the same announcement          bad-request
//	an FID group does not have exactly two streams                           bad-request
//	the streams of one name are not tied together by groups                  bad-request
//	sources, encodings, SSRCs or groups exceed [Limits]                      resource-constraint
//
// An SSRC that has no name and is in no group with a named one is a placeholder that the browser generated, and is
// silently ignored. A group with other semantics is ignored, as are its streams after the first. SSRCs are scoped to
// their participant.
//
// A removal deletes the SSRCs that it lists, together with their RTX streams. A source that has no encoding left is
// removed.
package focus
