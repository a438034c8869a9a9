// Package caption carries the captions of a room: to its participants, to its other nodes, and to whatever subscribes at
// each node. It is an engine. No node logs a caption, and only a recording keeps one.
//
// A [Caption] is automatic or typed. For automatic ones, each node cuts the speech of its own participants at pauses and
// posts the pieces to the operator's speech server, so only text crosses between nodes. signaling/module has the room
// state. The rest of this comment specifies what clients send and get.
//
// # Requests
//
// A moderator sends an IQ of the type set to the component with the identity "captions" (captions.<domain>):
//
//	<captions xmlns="urn:atoll:captions" action="..."/>
//
//	start        starts automatic captions. The optional language="de-DE" applies to encoders and callers
//	stop         stops them
//	appoint      lets the occupant with id="<endpoint>" type captions, also after a reload. A room has 8 typists at most
//	dismiss      reverses appoint
//	create-key   makes the key for a captioner's software, unless there is one
//	replace-key  makes another, and the old one stops working
//	revoke-key   removes it
//
// The request applies to the room that the moderator is in. Breakout rooms follow the main room's start and stop. The
// error codes are captions_not_offered (no node of the room has a speech server) and captions_encrypted (start and the
// keys, in an encrypted meeting). Automatic captions stop when a moderator turns encryption on.
//
// Jitsi's clients start and stop by the room metadata recording: {"isTranscribingEnabled"}, which always shows the switch.
// The metadata has asyncTranscription: true, and config.js has transcription.enabled, where a speech server is named.
//
// # Presence
//
// Any participant may set Jitsi's two properties:
//
//	<jitsi_participant_requestingTranscription>true</...>   asks for captions; a moderator's client shows who asks
//	<jitsi_participant_transcription_language>de-DE</...>   the language that it speaks; without it, en-US
//
// # Status
//
// Everybody gets a <json-message> from the component at each change, and a joiner before its own presence. It is the
// notice: a node sends it to a participant before any of that participant's audio goes to a speech server. A client that
// has got none takes every member as false or empty.
//
//	{"type": "captions",
//	 "available": true,          a node of the room has a speech server
//	 "on": true,                 automatic captions run
//	 "by": "478dfae7",           who switched them last; absent if the node did
//	 "language": "de-DE",        that of start; may be absent
//	 "omissions": [{"reason": "no-server", "who": [{"id", "name"}], "more": 3}],
//	 "typists": ["0123abcd"],    the endpoints of the appointed occupants
//	 "captioner": true,          there is a key for a captioner's software
//	 "key": "..."}               moderators only; "" if there is none, or if it is withheld from a stand-in
//
// omissions says whose speech is not captioned while automatic captions run. It names ten for each reason, and counts the
// others in more. The reasons are no-server (their node has no speech server), server-failing, encryption, and
// old-page: the built-in page has <captions xmlns="urn:atoll:captions"/> in its presence if it shows the notice.
//
// The captioner's URL is <base>/closedcaption?id=<room>&signature=<key>, where <base>/<room> is the meeting's link. It
// feeds the main room, and breakout rooms refuse the actions for its key. Below a tenant, id is <tenant>/<room>, because some
// programs replace the path. node/gateway/captioner serves it.
//
// # Captions
//
// A caption is an EndpointMessage on the bridge channel with "from": "transcriber". A client must ignore one from anybody
// else. Its msgPayload is Jitsi's, with the last five members added:
//
//	{"type": "transcription-result", "event": "transcription-result",
//	 "message_id": "...", "is_interim": false, "language": "en-US",
//	 "timestamp": 1798632000000,                     when the speech began, in Unix milliseconds
//	 "participant": {"id": "478dfae7", "name": "Ada"},  the speaker or typist; the id is "" for a captioner's software
//	 "transcript": [{"text": "Good morning"}],
//	 "stability": 1,                                 0 in an interim result
//	 "duration": 1800,                               in milliseconds
//	 "typed": true,                                  absent in automatic captions
//	 "gap": true,                                    speech was lost here; the text is "[…]"
//	 "sealed": true}                                 the text is a typist's ciphertext
//
// A caption replaces the one with the same message_id, and none follows a final one. A final one without text withdraws
// the interim one. An interim one may stay without a final one, if its node dies. The text is plain: one line without
// control characters, which may contain anything that looks like markup.
//
// # Typed text
//
// A typist sends an EndpointMessage with "to": "transcriber" and this msgPayload:
//
//	{"type": "typed-caption", "id": "7", "text": "Good morning", "language": "en", "is_interim": true, "sealed": false}
//
// id names the line among the typist's own, in at most 32 letters and digits. The line is sent whole while it grows, at most
// five times a second, and last with is_interim false. Its text has at most 500 characters. In an encrypted meeting the
// client encrypts the text like a chat message, into at most 4096 bytes, and sets sealed; nodes pass that on unread, to
// participants only. Everybody gets the caption, the typist too. A refusal comes from "transcriber":
//
//	{"type": "caption-refused", "id": "7", "reason": "not-appointed" | "too-long" | "too-fast" | "malformed"}
package caption
