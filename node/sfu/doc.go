// Package sfu forwards media selectively: it decides who in a room gets which encoding of which source, and rewrites the
// packets on their way. It is made of engines: no sockets, no goroutines, no clocks.
//
// # Two sides
//
// [Room] is the control side. The conference's loop alone calls it, and every call that changes something returns
// effects: what the bridge channels of the participants are to be told. [Participant] is the packet side. The edge's
// goroutines call its RTP, RTCP and Tick at any time, also several at once.
//
// The two meet at each source's forwarding table, an immutable list of receiving slots that the control side publishes
// by atomic swap. Locks are short and per participant: one for what it sends, one for what it receives, and one per
// encoding for what receivers read of it (retransmission cache, sender report). Another node has one for each source that
// it pulls. None is held while another participant's is taken, except the last, which is always the innermost. An
// [Egress], a [RelayEgress] and an [Upstream] are called under the lock of their own participant or node and must not call
// back. Every lock is released by defer: the caller may recover from a panic, and gives the room up then.
//
// What a participant sends comes by one path, whatever its supply: local, from the client that this node serves, or remote, over links
// from the node that does. Only how what is missing is asked for, and who is told how packets came, differ.
//
// # Everybody gets the size they look at
//
// A camera comes in several encodings. Each receiver gets the highest that comes and is not above the height that it wants, or else the
// lowest above, by the heights of the last key frames or else the convention of stock clients. What is known of the encodings is the
// source's ladder, which the packet side replaces when one begins, ends, or changes its height. A slot changes over at the first packet of a
// key frame of the encoding that it should get; while it has a picture, one is asked for after 40 ms. Which encodings go to whom stands in
// the forwarding table: a packet that nobody takes costs no more than its reading. A source that nobody wants is told so
// (SenderConstraints 0), a new one only when nobody wanted it for 3 s: receivers need a moment to open their channels. Who wants fewer frames
// a second gets fewer temporal layers, each of which doubles those below; 30 are taken to be all.
//
// Here and between nodes encodings are numbered smallest first. When keyframes show that a sender lists them otherwise, its node sorts them
// ([Reorder]), and the source begins anew with a keyframe.
//
// # Thin lines
//
// What the line to a receiver carries is estimated from its feedback (node/sfu/bwe). Nothing changes until it shows a limit. From then on
// each picture gets its lowest rung as long as there is room, the most important first, if need be with fewer temporal layers, and what is
// left goes to the most important ones; one that does not fit stands in nobody's way and stops. While much stands before the line, pictures
// that get a lower rung stop until its key frame comes: nothing else would get through whole. Sound goes at once, pictures wait until there
// is room for them, a second at most; the most important one keeps its room while a queue drains, which then takes some seconds. What still
// waits when a picture begins anew is dropped, and at most a quarter of the line is for what is asked for again. Padding finds out whether
// there is more room when somebody has less than they want. Nobody else gets other pictures for it.
// The receiver is told which pictures come smaller and which not at all (Condition); the latter do not count as forwarded.
// A receiver may name a limit itself (the assumed bandwidth of stock clients); the lower of the two counts.
//
// # Outages
//
// Pictures begin anew with a key frame when nothing came through for half a second, to a receiver or from a sender. What got lost meanwhile is
// neither asked for nor sent again, nor forwarded when a sender's browser fills its probes with it: who saw old pictures come late would show
// all others as late. An outage does not make a line a thin one.
//
// # Lossy lines
//
// A receiver that loses more than 3 % is sent each packet of sound three times, until hardly anything gets lost any more: at once where
// single packets get lost, so far apart as losses last where they come together. On a thin line that has to leave a sixth of the room to
// pictures. Pictures are sent again when they are asked for, twice then: one lost once more would be asked for a round trip later.
// Copies take the place of RED (RFC 2198): they conceal no more, need no longer jitter buffer, and work for sound that is encrypted from end
// to end and in clients without RED. They cost a header each.
// From its first NACK of sound on, the last 128 packets of sound to a receiver are kept, and each is sent again up to three times.
//
// # Codecs
//
// The temporal layers of VP8 stand in its payload descriptor, or else in the dependency descriptor, which is for AV1 alone on the way to receivers.
//
// VP8, VP9, H264 and AV1 come as their senders send them: encodings on SSRCs of their own (simulcast), or the spatial layers of one picture
// on one SSRC (SVC). Of these a receiver gets the layer of its size and what that is made of: by the template structure of the dependency
// descriptor, which says it of every frame, and of VP9 all layers below. What is left out leaves no hole in the numbers, and the marker
// stands at the last packet of the picture as the receiver gets it. A number that was kept for a packet which then turned out to be left
// out is made up for by an empty one when somebody asks. A key frame begins
//
//	VP8   with the start of a frame whose payload header says so
//	VP9   with the start of the lowest spatial layer of a picture that refers to no other
//	H264  with a sequence parameter set, or with an IDR slice directly behind the end of another frame
//	AV1   with the template structure of a dependency descriptor, or without one with the bit N
//
// None of this is behind what clients who encrypt end to end leave in clear. Beside sequence number and timestamp, picture id
// and TL0PICIDX of VP8 and VP9 and the frame number of AV1 go on over every switch, also when other codecs were in the slot
// meanwhile. Template ids stay as they come: every key frame brings the structure that they are read by.
//
// Browsers put dependency descriptors on every codec once it is agreed on, others on none. On packets of another codec than
// AV1 they are blanked: a decoder that went by them for one source in a slot and by the picture ids of the next would see
// the numbers jump.
//
// A sender may change its codec on the same SSRC: the new one begins with a key frame and as a segment of its own.
//
// # What a receiver sees
//
// Every SSRC that a receiver sees belongs to its leg: random, unique within the leg, never 0, and none of those that the
// receiver itself sends. In rewriting mode they are slots that hold one source after another (node/sfu/allocate);
// [VideoMap] and [AudioMap] say which. In plain mode every source has an SSRC of its own, which is announced, withdrawn
// and never used again. How numbers go on over switches is said in node/sfu/rewrite.
//
// Effects come before media: a slot that got a source forwards nothing until [Room.Open], which the caller calls when it
// has sent the effects of the calls before. [Room.Tick] does it for those that were forgotten, and a call that has nothing
// to tell opens by itself. Video then starts at the next key frame, which Open asks for. Nothing is forwarded to a participant before its first Tick or Connected: that is
// when its transport is up.
//
// # Repair
//
// Toward senders of video: generic NACKs for gaps (node/sfu/reception), receiver reports every second, transport-wide
// feedback (node/sfu/twcc), picture loss indications at least 200 ms apart per encoding, sent again after 500 ms
// while somebody waits. A camera that sends nothing is not asked; a screen is, since many send nothing while they do not change.
// Toward receivers: NACKs are answered with retransmissions (RFC 4588) from the encoding's cache,
// each packet at most once in three quarters of a round trip (20 to 200 ms), since both ends measure it, at most 256 KB a second and half of
// what is sent the first time, and 128 KB at once, per receiver.
// Requests for key frames count at most three times in ten seconds per receiver and SSRC and are merged at the sender. A
// sender report per outgoing SSRC and second maps its timestamps to our clock with the offset that all streams of its
// sender share, so that lips stay in sync.
//
// Transport-wide sequence numbers and abs-send-time in outgoing packets are the leg's own, where the packet has room for
// them. All other bytes of a packet stay as they came: nothing but the header and the numbers named above is written to.
//
// # Other nodes
//
// A link is one more receiver, and at the far node one more source. [Relay] is another node that pulls sources from here
// ([Room.Subscribe]); [Remote] is a participant that another node serves. A node may be both for one source: the path from
// origin to leaf is chosen elsewhere (cascade/route).
//
// To a relay go the packets of the forwarding table as they are: SSRC, sequence number and timestamp are the sender's all
// the way, and only the leg of a receiver writes others. The origin adds the mark (node/sfu/packet, [packet.RelayExtension]): what
// nobody behind it needs to read payloads for. Its cycle makes the sequence number one of 40 bits that never goes back for an encoding:
// it begins with the clock's seconds, goes on over wraps, and jumps by two when the sender's stream begins anew. A Remote's packets go on
// to relays with the mark that they came with. Before a packet goes to a participant the mark is blanked.
//
// A link carries every encoding that somebody behind it needs, once. [UpstreamSubscription] says in which heights a Remote's sources are wanted here,
// pulls included, since the caller makes pulls of it. When a node is to get other encodings it gets those of before for a second more:
// receivers behind it change over at a key frame. Packets that come twice, by two ways during a change of route, are taken once, by their
// 40 bits over the last 1024; a jump of more than 3000 is a stream that begins anew, at once. What comes up to 64 packets too late to be
// the first is still taken. Without a mark a packet is taken by what it shows itself.
//
// Of a scalable stream a link carries the layers that are needed behind it. Numbers stay what they are; the mark says how many packets
// directly before one are left out.
//
// Nodes that speak a version before 4 (cascade/wire) know one encoding at a time, chosen by the origin for all. They are sent the one for the
// greatest height that they ask for, and one that they go over to has numbers above those of all others ([Room.SubscribeSingleEncoding]). What they send
// goes to everybody here: its marks do not say that others may come beside it.
//
// Repair ends at each hop. A Remote asks the node that it pulls from ([Upstream]): NACKs for gaps as toward senders, and
// picture loss indications, one for everybody until a key frame could have come, that is a round trip and 200 ms. There
// are no receiver reports and no transport-wide feedback between nodes. A Relay answers NACKs with the same packet
// from the cache, each at most once in a round trip, 256 KB a second and at once for a source and 4 MB for
// all; what is missing here too goes out when it comes. It passes on requests for key frames, ten at once and one a second
// for a source, but not those that crossed a key frame on the link. Sound is not cached and not repaired: the carrier does
// that, or nobody. Sender reports go on as they are, without blocks, once a second and encoding.
//
// Where the carrier retransmits ([Relay.SetCarrierRetransmits]), the first NACK for a packet that the link was given is ignored.
//
// A remote source offers what a local one does. Once a receiver's downlink has capped it, and until that limit ends, the node subscribes to
// all layers below the wanted height too. For 1.5 s it counts on them before they arrive.
//
// A receiver gets the 50 microphones that were active last, and a node subscribes to no others. In a larger room each node therefore names
// its active microphones, at once and then every second ([Speaking]). Those of an older node are subscribed to instead ([Room.Monitor]).
//
// # Congested links
//
// [Room.Demand] lists what a link would carry, node/internal/shed divides the link's budget among the rooms, and [Room.Grant] applies
// the result. A link sheds in this order:
//
//  1. higher layers of cameras, the highest first; of each layer the speaker's last
//  2. higher layers of screens
//  3. silent microphones beyond the first eight
//  4. the lowest layers of other cameras
//  5. the other silent microphones
//  6. the lowest layers of screens and of the speaker, who is the latest dominant speaker with a camera on this link
//
// Speech and the dominant speaker's microphone are never shed. A microphone is silent after 2 s below -50 dBov; its first louder packet
// passes, and receivers see no gap in the numbers. Layers are simulcast encodings or spatial layers: temporal layers are not shed.
//
// The highest layer that is left replaces a shed one, whatever heights were subscribed to; a relay subscribes to it upstream. A
// [packet.ShedNotice] tells the nodes behind the link, which then send no NACK or PLI for shed encodings and report the source to their
// receivers as reduced or suspended ([DownlinkStatus]). The notice is repeated every second and expires after 3.5 s. While a room sheds, its
// retransmissions are limited to a quarter of its share. What still does not fit the link drops by [Class], the highest first.
//
// # Dominant speaker
//
// Every node guesses from the levels that it hears, those of Remotes included ([DetectedSpeaker]). The guess counts until somebody
// who knows better speaks ([Room.SetDominant]), and again when that is taken back.
//
// # Moving
//
// [Participant.Export] stops all sending to the participant and returns where its streams stand; [Room.Import] goes on
// at another node without a gap in the numbers. A stream whose encoding is unknown there waits for a key frame.
// After a crash the numbers jump, and every stream sends padding once so that its receiver follows ([Participant.MarkJumped]).
// A receiver in plain mode then gets new SSRCs for all sources ([Room.Reannounce]). Those that it was told of after the last record
// stay with it, unused: nobody knows them.
//
// Nobody else notices. At the old node [Room.Depart] makes a Remote of the participant, in place, at the new one Import makes
// a participant of the Remote: the sources stay what they are, with their caches and all who get them, and their numbers of
// 40 bits go on, so that packets are taken once, by whichever way, and what is missing is asked for. [Room.Prefetch] has the
// new node pull and keep, for some moments sound too, what the participant gets, before it comes: what arrives between its
// last packet there and its first one here goes out when it is here.
//
// Whatever comes from the network is bounded: unknown SSRCs and payload types, malformed packets, duplicates are counted
// ([Counters]) and dropped.
package sfu
