// Package audience sends a room's broadcast to the viewers at one node. It is a driver around the engines node/sfu and
// mix, and knows neither SDP nor HTTP (package whep).
//
//	room's SFU ─ stage, all layers ─▶ ┌──────────┐ ──▶ shard ──▶ up to 48 viewers
//	           ─ microphones ───────▶ │ Audience │ ──▶ shard ──▶ ...
//	           ◀─ keyframe requests ─ └──────────┘
//
// To the room an audience is one subscribing node and one receiver of audio, however many watch. It takes all layers of
// the stage, so what viewers can carry changes nothing for the sender or on a link. Every arrow is a bounded queue that
// drops what does not fit.
//
// # Shards
//
// A shard is a goroutine with an SFU room of its own, whose only sources are the stage and the mix. A viewer therefore
// has all that a participant's downlink has: a bandwidth estimate, a layer that fits it, a pacer, retransmissions from
// the shard's cache, sender reports and circuit breakers. Viewers of one shard decode the same video codecs. Payload
// types and header extensions are translated for each viewer, and a packet is retransmitted at most four times
// between two outages.
//
// A viewer that has not negotiated RTX gets retransmissions on the original SSRC. An SRTP index must not be protected
// twice with different bytes, so its video carries no header extensions, and its estimate comes from REMB and receiver
// reports.
//
// # Video
//
// Viewers with the same codecs share a stage ([Cast]). It changes at the first keyframe of its new source, whose codec
// may be another, and the former source goes on until then. The card (package stage) is shown while nobody is on stage,
// and 3 s after the former source has gone if its successor still has had no keyframe. It is VP8, so a viewer without
// that codec keeps its last frame.
//
// Keyframe requests of all viewers are merged into at most one per second and encoding. After 15 in a row there is one
// every two seconds, so that a large audience, of which somebody always needs one, costs the room little. Keyframes that
// others have requested count towards the 15, so the rate holds for an audience on any number of nodes.
//
// # Audio
//
// The microphones are mixed 200 ms after their arrival, which is the time that jitter and repair may take. One whose
// repairs take longer gets up to 200 ms more. The sender reports of the mix are those of the microphone that belongs to
// the stage, so players delay the video to match.
//
// A panic in one of the goroutines disconnects the audience's viewers and harms nothing else.
package audience
