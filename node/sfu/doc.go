// Package sfu is the selective forwarding unit. It decides which receiver in a room gets which layer of which source,
// and rewrites the packets on their way. It is an engine: it has no sockets, goroutines or clocks.
//
// # Control side and packet side
//
// [Room] is the control side. Only the conference's loop calls it, and every call that changes something returns
// effects, which are mostly messages for the participants' bridge channels. [Participant] is the packet side. The
// edge's goroutines call its RTP, RTCP, Tick and Pace methods at any time, and concurrently.
//
// The two sides meet at each source's forwarding table, an immutable list of receiving slots that the control side
// publishes by an atomic swap.
//
// A room is quiet once all its video has been muted, and no audio forwarded or slot assigned, for five seconds. It and
// its participants then need few ticks ([Room.IsQuiet], [Participant.Resting]). The first audible packet is forwarded
// like any other, and wakes the room.
//
// A participant's packets take the same path whatever their ingest: local, from a client that this node serves, or
// remote, over links from the node that does. The two differ only in how repair is requested and who gets feedback.
//
// All input from the network is bounded. Packets with unknown SSRCs or payload types, malformed packets and duplicates
// are counted ([Counters]) and dropped.
//
// # Locks
//
// A participant has one lock for its frame batch, one for its uplink and one for its downlink. Each encoding has a lock
// for the state that receivers read: the retransmission cache and the last sender report. A [Relay] has one lock of its
// own and one per subscription. They nest as follows:
//
//   - The sender's batch lock is the outermost. It is held for the whole fan-out, while the lock of each receiver's
//     downlink and of each subscription is taken in turn. A fan-out that is posted to shards takes the downlinks' locks
//     later, without the batch lock. All other locks are held only briefly.
//   - An uplink or downlink lock is never held while another participant's uplink or downlink lock is taken. Within one
//     participant, the uplink's comes first.
//   - A subscription's lock comes after an uplink's and before its relay's.
//   - An encoding's lock is the innermost. Any participant or subscription may take it.
//
// An [Egress], a [RelayEgress] and an [Upstream] are called under the lock of their own participant or subscription,
// and during fan-out perhaps also under the sender's batch lock, so they must not call back. Every lock is released by
// defer, because the caller may recover from a panic, after which it abandons the room. A shard's goroutine recovers
// through [Config].Contain.
//
// # Frame batching and fan-out
//
// A sender's packets are collected until their frame is complete, at most 64, and then fanned out receiver by receiver,
// because a receiver's state is rarely in the CPU cache. That holds for local senders ([Participant.RTP]) and remote ones
// ([Remote.BatchRTP]). The caller flushes a frame whose last packet does not come. Audio and late packets do not wait.
//
// A receiver's Egress may belong to a [Shard]. The caller's goroutine serves the subscriptions of other nodes itself,
// and also the receivers of a small fan-out, shard by shard. It instead posts one copy of the frame to the receivers'
// shards, which fan it out in parallel, if
//
//   - the source has 64 receivers or more, on several shards;
//   - the packets came over a link, whose goroutine serves many rooms; or
//   - an earlier frame of the sender is still posted, which no packet may overtake.
//
// An overloaded shard may drop posted video.
//
// # Layer selection
//
// A camera arrives as several simulcast encodings. Each receiver gets the highest active one that does not exceed the
// height it wants, or else the lowest one above that height. Heights come from the latest keyframes, or else from the
// convention of Jitsi clients. The source's layer set holds what is known of its encodings; the packet side replaces it
// when an encoding starts, stops or changes height.
//
// A slot switches at the first packet of a keyframe of its target layer. If the slot already has video, that keyframe is
// requested after 40 ms. The forwarding table records which layers go to whom, so a packet that nobody needs costs only
// its parsing. The sender of an unwanted source is told so ([SenderConstraints] with height 0). A new source gets 3 s
// of grace, because receivers need a moment to open their channels. A receiver that wants a lower frame rate gets fewer
// temporal layers. Each temporal layer doubles the rate of those below it, and all together are assumed to make 30 fps.
//
// Of a screen, receivers get the highest active encoding. If it has exactly two, the lower one is a thumbnail for those
// that want a height of at most 180, and the sender is told whether there are any. The others get it only after the
// sharp layer has been missing from 5 s of the thumbnail's frames, or while a link sheds the sharp layer.
//
// Here and between nodes, encodings are numbered smallest first. If keyframes show that a sender lists them in another
// order, its node sorts them ([Reorder]) and the source resyncs on a keyframe.
//
// # Congestion control
//
// Each downlink has an estimator with its prober (node/sfu/bwe), an allocator ([allocate.Allocator]) and a pacer. A
// receiver may also set a limit itself (the assumed bandwidth of stock clients); the lower of that and the estimate
// applies. Nothing that happens on one downlink changes the video that other receivers get.
//
// Without a limit, every video is forwarded as wanted. Under a limit, audio comes first, and the allocator divides the
// rest among the videos every 100 ms. If the videos take more than twice the limit, a downgraded one pauses until the
// keyframe of its new layer arrives, because nothing else would get through in time. If the capacity has fallen below a
// quarter, all video pauses until the receiver has reported the packets from before, so that their queue drains.
//
// The estimator sees only packets whose sender included the TWCC extension, as browsers do. If the video has none, probes
// measure their padding alone, and a lowered estimate recovers slowly.
//
// The pacer is a token bucket at the estimator's pacing rate. It sends audio at once, then retransmissions, then video,
// and padding for a probe only while nothing waits. Bursts are 6 ms long under an estimate. Without one they are 40 ms
// long, so that ordinary frames leave in one piece. Between ticks the pacer asks for calls of [Participant.Pace].
// Camera video waits for at most 1 s, and a screen's for 5 s. Packets that would hold up a keyframe for over 400 ms are
// dropped. Audio and the lowest layer of the most important video keep their bitrate while a queue in the network
// drains. Retransmissions get at most half of the estimate.
//
// When feedback stops, video is held back after 120 ms and stops after 700 ms, and no keyframes are requested for it.
// Audio stops when there has been no RTCP for 15 s. Four packets per second continue, to find out when the path is back.
// So they do when all video is suspended and nobody speaks.
//
// The receiver is told which videos are reduced and which are suspended ([DownlinkStatus]). Suspended videos do not
// count as forwarded.
//
// # Outages
//
// Video resyncs on a keyframe when nothing has got through for half a second, either to a receiver or from a sender.
// Packets lost in that time are not NACKed or retransmitted. Nor are they forwarded when the sender's browser uses them
// as probes, because a receiver that played old frames late would play all later ones late too. An outage is not
// treated as congestion. Packets that overtake the start of the keyframe by up to 200 ms are requested again.
//
// # Rare keyframes
//
// Most encoders ignore keyframe requests, so a resync would freeze their video for up to ten seconds. For a source that
// is marked so ([room.Source].RareKeyframes), every node repairs instead. Keyframes are still requested.
//
//   - Gaps of up to 2048 packets are NACKed for 3 s, also after an outage. The cache holds as much, in at most 2 MB.
//   - An outage of a downlink of less than 3 s leaves a gap for the receiver to NACK. Retransmissions get half of the
//     source's bitrate, in bursts of two seconds of it, and packets wait in the pacer for up to 3 s.
//   - A downlink catches up at no more than twice the bitrate of its media. A packet that is later than the SRTP replay
//     window of browsers is sent as RTX without a request.
//   - The most important video is not suspended for an estimate until 1.5 s of it wait in the pacer.
//   - A link carries a source's old encodings until the new ones have had a keyframe.
//   - With one encoding, a new slot or subscription starts at a keyframe that is up to 1.5 s old. A receiver that
//     requests a keyframe in that time gets it again.
//
// # Lossy downlinks
//
// A receiver that loses more than 3 % of its packets is sent each audio packet three times, until the loss has almost
// stopped. The copies are sent at once if losses are isolated, and spaced by the burst duration if they come in bursts.
// One dropout (node/sfu/bwe) also starts them, 80 ms apart. They are all that Firefox gets: it sends no audio NACKs.
// On a congested downlink the copies must leave a sixth of the bandwidth for video. Video is retransmitted on request,
// and to such a receiver twice unless there is a queue, because a second loss would cost another round trip. Loss that turns out to be
// congestion starts none of this.
//
// The copies take the place of RED (RFC 2198). They leave no more loss to conceal, need no longer jitter buffer, and
// also work with end-to-end encryption and in clients without RED. Each copy costs a packet header. Copies share
// their TWCC sequence number, because an SRTP index must not be protected twice with different bytes.
//
// After a receiver's first audio NACK, the last 128 audio packets sent to it are cached, and each can be retransmitted
// up to three times.
//
// # Lost audio
//
// A gap of up to 25 packets in a forwarded microphone is NACKed at once, to its client or its upstream node. Browsers
// answer with the original packet, Firefox too. It takes the number that receivers have reserved for it, and nothing
// waits for it here. It stays lost in receiver reports, by which the sender sets its FEC, and its level is ignored.
// Requests continue across the sender's hand-over. A gap that is open when a receiver moves stays open, because the new
// node uses no number below the old node's last.
//
// # Silence and the loudest speakers
//
// Audio is gated at its source, once per packet, by the audio level extension alone (RFC 6464). A microphone is
// forwarded, to clients and to other nodes, from its first packet of at least -67 dBov until 2 s after its last. What
// precedes that packet is inaudible, so no syllable is clipped, and audible background noise is not switched on and off.
// Packets without a level always pass, as do those that claim 0 dBov, which is what a sender reports that leaves the
// byte zero. A sender that marks its speech as silence is not heard, as with the Videobridge.
//
// A room with more than 10 microphones forwards the 6 loudest. Loudness is the peak level, which is held for 400 ms and
// then falls by 40 dB per second. Any other microphone passes from its first packet that is 6 dB above the quietest of
// the six, and the next [Room.Tick] drops the one that it displaced. The dominant speaker, a participant who shares a
// screen, and a microphone that a receiver has asked for by name ([AudioSubscription]) are forwarded in addition, to
// everyone. Each node ranks the microphones that reach it. A downlink that cannot carry them all gets the loudest that
// fit, at least one, by the same rules.
//
// A microphone that is set aside ([Room.SetAside]), such as an interpreter's, goes only to the receivers and nodes that ask
// for it by name. It is not ranked, does not count towards the 10, and takes no part in speaker detection. Whoever asks for
// it has a slot for it in a room of any size, and keeps it longest on a congested downlink.
//
// An unbroken run of forwarded packets is a talkspurt. Receivers see no gap in the sequence numbers between two
// talkspurts, while timestamps advance in real time. Their jitter buffers treat this like discontinuous transmission,
// and only packets that were really lost leave a gap. Sender reports to a receiver pause with the audio. Between nodes
// the numbers stay the sender's, and the relay header extension of the first 63 packets says where their talkspurt
// started.
//
// # Codecs
//
// VP8, VP9, H264 and AV1 are forwarded as their senders produce them: as encodings on separate SSRCs (simulcast), or as
// spatial layers on one SSRC (SVC). Of an SVC stream, a receiver gets the layer of its size and the layers which that
// depends on. The template structure of the dependency descriptor gives the dependencies of every frame; for VP9 they
// are all lower layers. Omitted packets leave no gap in the sequence numbers, and the marker bit is set on the last
// packet of the frame as the receiver gets it. If a number was reserved for a packet that is then omitted, a NACK for it
// is answered with an empty packet.
//
// Keyframes decide between simulcast and SVC, because lib-jitsi-meet signals three SSRCs for both. A source is SVC from
// a keyframe with several spatial layers on its first encoding, until a keyframe with one layer or on another encoding.
// When the codec or the number of spatial layers changes, the old layers end at once, and receivers and links switch at
// that same keyframe. If a VP9 sender announces more layers without a keyframe, one is requested.
//
// A keyframe starts
//
//	VP8   at the start of a frame whose payload header says so
//	VP9   at the start of the lowest spatial layer of a picture that references no other
//	H264  at a sequence parameter set, or at an IDR slice directly after the end of another frame
//	AV1   at the template structure of a dependency descriptor or, without a descriptor, at the N bit
//
// All of this lies in the bytes that clients leave unencrypted under end-to-end encryption. Besides the sequence number
// and timestamp, the picture ID and TL0PICIDX of VP8 and VP9 and the frame number of AV1 stay continuous across every
// switch, even if the slot carried other codecs in between. Template IDs are not rewritten, because every keyframe
// carries the structure that defines them. Dropped temporal layers leave gaps in the picture IDs of VP9, whose frames
// name their references by distance.
//
// The temporal layer of VP8 is read from its payload descriptor, or else from the dependency descriptor. Once that
// extension is negotiated, browsers attach it to every codec, while other clients attach it to none. It reaches
// receivers only for AV1 and is blanked for other codecs. Otherwise a decoder that followed it for one source in a slot,
// and the picture IDs for the next, would see the numbers jump.
//
// A sender may change codec on the same SSRC. The new codec starts with a keyframe, as a new segment.
//
// # What a receiver sees
//
// Every SSRC that a receiver sees belongs to its transport. It is random, unique within the transport, never 0 and never
// one that the receiver sends itself. In rewriting mode the SSRCs are slots that carry one source after another
// (node/sfu/allocate); [VideoMap] and [AudioMap] say which. In plain mode every source has its own SSRC, which is
// announced, withdrawn and never reused. Package node/sfu/rewrite describes how numbering continues across switches.
//
// Effects precede media. A slot with a new source forwards nothing until [Room.Open], which the caller calls once it has
// sent the effects of the earlier calls. [Room.Tick] opens any slots that were missed, and a call without effects opens
// them itself. Video then starts at the next keyframe, which Open requests. Nothing is forwarded to a participant before
// its first Tick or Connected, that is, before its transport is up.
//
// The TWCC sequence number and abs-send-time of an outgoing packet are the transport's own, where the packet has those
// extensions. Only the header and the numbers named above are rewritten; all other bytes stay as they arrived.
//
// # NACK, RTX, keyframe requests and reports
//
// Senders get generic NACKs for gaps (node/sfu/reception), a receiver report every second, TWCC feedback
// (node/sfu/twcc) and picture loss indications (PLI). PLIs are at least 200 ms apart per encoding and are repeated after
// 500 ms while a receiver waits. libwebrtc ignores a PLI within 300 ms of the last one for any encoding of the source,
// so such a PLI is repeated as soon as that time is over, unless a keyframe has arrived. An idle camera gets no PLI. An
// idle screen does, because many send nothing while their content is static.
//
// A receiver's NACKs are answered with RTX (RFC 4588) from the encoding's cache. A packet is retransmitted at most once
// in three quarters of a round trip (20 to 200 ms), since both ends measure the round trip separately. Each receiver has
// a budget of 256 KB per second plus half of its first transmissions, with bursts of 128 KB. Its keyframe requests are
// honored once per second and SSRC, and are merged with those of other receivers.
//
// Every second, a sender report for each outgoing SSRC in use, RTX included, maps its timestamps to this node's clock.
// All streams of one
// sender use the same clock offset, which preserves lip sync.
//
// # Other nodes
//
// A link is one more receiver here and one more source at the far node. A [Relay] is another node that subscribes to
// sources here ([Room.Subscribe]). A [Remote] is a participant that another node serves. A node may relay a source that
// is remote to it; the route from origin to leaf is chosen elsewhere (cascade/route).
//
// Relays get packets without rewriting. SSRC, sequence number and timestamp remain the sender's along the whole route,
// and only a receiver's downlink replaces them. The origin adds the relay header extension ([packet.RelayExtension]),
// so that no later node has to read payloads. Its cycle extends the sequence number to 40 bits, which never go backwards
// for an encoding: the cycle starts from the clock's seconds, advances at each wrap, and jumps by two when the sender's
// stream restarts. A Remote's packets are relayed with the extension that they arrived with. The extension is blanked
// before a packet goes to a participant.
//
// A link carries one copy of every encoding that is needed behind it. [UpstreamSubscription] lists the heights at which
// a Remote's source is wanted here, including by subscribing nodes, and the caller subscribes accordingly. When a node's
// encodings change, it gets the old ones for another second, so that the receivers behind it can switch at a keyframe.
// Packets that arrive twice, over two routes during a route change, are deduplicated by their 40-bit numbers over the
// last 1024 packets. A jump of more than 3000 restarts the stream at once. A packet up to 64 numbers older than the first
// one received is still accepted. A packet without the extension is judged by its own header and payload.
//
// Of an SVC stream, a link carries the layers that are needed behind it. Sequence numbers are unchanged; the extension
// says how many packets directly before each one were omitted.
//
// Repair is hop by hop. A Remote sends its upstream node ([Upstream]) NACKs for gaps, as it would a sender, and one PLI
// on behalf of all receivers until a keyframe could have arrived, which is a round trip plus 200 ms. Nodes exchange no
// receiver reports and no TWCC feedback. A Relay answers a NACK with the unchanged packet from the cache, at most once
// per round trip. Its budget, per second and as a burst, is 256 KB per source and 4 MB in total. A packet that is
// missing here too is forwarded when it arrives. If the carrier retransmits ([Relay.SetCarrierRetransmits]), the first
// NACK for a packet that was handed to the link is ignored. Audio is cached only while a node subscribes to it.
//
// A Relay passes keyframe requests on, per source in bursts of ten and then one per second, except those that crossed a
// keyframe on the link. Sender reports are relayed unchanged but without report blocks, once per second and encoding.
//
// A remote source offers the same layers as a local one. From the time that a receiver's downlink caps it until that
// limit ends, the node also subscribes to all layers below the wanted height. It counts on them for 1.5 s before they
// arrive.
//
// A receiver gets the 50 most recently active microphones, and a node subscribes to no others. In a larger room each
// node therefore announces its active microphones, at once and then every second ([Speaking]). A microphone counts as
// active from the moment that it is
// unmuted. If it gets its slots and subscriptions within the first 600 ms of a talkspurt, they are sent that talkspurt
// from its start.
//
// # Congested links
//
// [Room.Demand] lists what a link would carry, node/sfu/shed divides the link's budget among the rooms, and
// [Room.Grant] applies the result. A link sheds in this order:
//
//  1. higher layers of cameras, the highest first, and within each layer the speaker's last
//  2. higher layers of screens
//  3. the lowest layers of other cameras
//  4. the lowest layers of screens and of the speaker, who is the latest dominant speaker with a camera on this link
//
// Audio is never shed. The layers above are simulcast encodings or spatial layers; temporal layers are not shed.
//
// The highest remaining layer replaces a shed one, whatever heights were subscribed to, and a relay subscribes to it
// upstream. A [packet.ShedNotice] informs the nodes behind the link. They then send no NACK or PLI for shed encodings,
// and report the source to their receivers as reduced or suspended ([DownlinkStatus]). The notice is repeated every
// second and expires after 3.5 s. While a room sheds, its retransmissions are limited to a quarter of its share. The
// link drops whatever still does not fit by [Class], the highest first.
//
// # Overload
//
// Every [Room.Tick] asks the [Governor] for the room's level (node/sfu/overload), which it chooses by what each level
// would forward ([Room.Costs]). A link counts as four receivers. The first level ends probes and video retransmissions to
// clients. The others lower or pause what receivers want, as if they had changed their constraints, so senders and
// upstream nodes are asked for less. A higher layer stops at once, because waiting for the keyframe of the lower one
// would prolong the overload.
//
// Links to other nodes get what the level allows ([Room.SplitShed]). Audio is never shed, and what an in-process receiver
// such as a recorder wants is not lowered. [DownlinkStatus] tells a receiver that the node is the cause.
//
// # Dominant speaker
//
// Every node detects a dominant speaker from the audio levels that it receives, including those of Remotes
// ([DetectedSpeaker]). That result applies until [Room.SetDominant] overrides it, and again once the override is
// withdrawn.
//
// # Hand-over
//
// [Participant.Export] stops all sending to a participant and returns the state of its streams. [Room.Import] continues
// them at another node without a gap in the numbering. A stream whose encoding is unknown there waits for a keyframe.
// The bandwidth estimate travels with them.
//
// After a crash the numbers jump, and every stream sends one padding packet so that its receiver follows
// ([Participant.MarkJumped]). A receiver in plain mode whose record may be outdated gets new SSRCs for all sources ([Room.Reannounce]). SSRCs
// that were announced to it after the last record remain with it, unused, because no node knows them.
//
// A stream that reaches the numbers to which a standby would jump stops, and continues at a keyframe once its transport
// allows that ([Blocker]).
//
// Other participants notice nothing. At the old node, [Room.Depart] turns the participant into a Remote in place; at the
// new node, Import turns the Remote into a participant. The sources keep their caches and receivers, and their 40-bit
// numbers continue, so each packet is accepted once whichever route it takes, and missing ones are NACKed.
// [Room.Prefetch] makes the new node subscribe to and cache what the participant receives before it arrives, including a
// short stretch of audio. The packets between its last one at the old node and its first one here are sent on arrival.
package sfu
