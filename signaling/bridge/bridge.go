// Package bridge implements the bridge channel: the WebSocket or data channel on which a client exchanges JSON messages
// with the node that serves its media. The messages are those of jitsi-videobridge's EndpointMessageTransport, as
// lib-jitsi-meet uses them in 2026.
//
// # Messages
//
// Each message is one JSON object in one text frame, and its colibriClass field gives its type. [Decode] and [Encode]
// convert between frames and the types of this package, which are named after the classes.
//
//	client to node                 fields
//	ReceiverVideoConstraints       lastN, selectedSources, onStageSources, defaultConstraints, constraints{source: {…}},
//	                               assumedBandwidthBps; an absent field keeps its previous value
//	SourceVideoTypeMessage         sourceName, videoType: camera, desktop, desktop_high_fps, none
//	LastNChangedEvent              lastN; -1 means unlimited
//	ReceiverAudioSubscription      all (default true), include, exclude; or mode (All, None, Include, Exclude) and list
//	EndpointStats                  any; forwarded, with from added, to the endpoints that use it
//	EndpointMessage                to ("" is a broadcast), msgPayload: an object
//	ClientHello                    none
//
//	node to client                 fields
//	ServerHello                    version; the first message on a channel
//	DominantSpeakerEndpointChangeEvent  dominantSpeakerEndpoint, previousSpeakers, silence
//	ForwardedSources               forwardedSources
//	SenderSourceConstraints        sourceName, maxHeight: a number; thumbnail: true, which Jitsi lacks
//	ConnectionStats                estimatedDownlinkBandwidth in bit/s; reducedSources and suspendedSources, if not
//	                               empty: the sources that are downgraded or paused because of the downlink's bandwidth
//	                               or, if nodeOverloaded is true, because of the node's load
//	VideoSourcesMap                mappedSources: source, owner, ssrc, rtx, videoType
//	AudioSourcesMap                mappedSources: source, owner, ssrc
//	EndpointConnectivityStatusChangeEvent  endpoint, active: the string "true" or "false"
//	EndpointMessage, EndpointStats as above, with from
//
// For a source without an RTX stream, rtx is the string "-1", because that is the value that the client tests for.
//
// Atoll's own page uses four more classes: AtollTopologyRequest ([TopologyRequest]), AtollTopology ([Topology]),
// AtollReport ([Report]) and AtollSession ([Session]).
//
// # Limits
//
// A frame holds at most [MaxMessage] bytes of valid UTF-8. Objects and arrays nest at most 32 deep, a list has at most
// 600 entries, and a name has at most 128 bytes. Source names that are not in Atoll's format are dropped from lists,
// since they cannot match any source. A class that is not listed above decodes to [Unknown].
//
// # Channels
//
// [Server] accepts channels at /colibri-ws/<node>/<conference>/<endpoint>?pwd=<password>, and [Config].Lookup
// authorizes them. The <node> segment is for reverse proxies and for the proxying between nodes that is described
// below.
//
// A [Channel] belongs to one endpoint, and an endpoint has one channel. A new channel replaces the old one, and the
// handler gets Closed for the old channel before Opened for the new one. Handler calls for one channel are serialized
// and must not block.
//
// Send never blocks. The send queue is bounded in messages and in bytes, and the channel of a client that does not read
// is closed with [StatusTryAgainLater]. If a client averages more than 250 messages or 64 KiB per second, the node
// stops reading from it until it is within the limit again. A broadcast counts as two messages. The node sends a ping
// every 15 s, and must receive the pong or any message within 14 s.
//
// # Data channels
//
// [Server.ServeDataChannel] runs a channel on a WebRTC data channel, with the same messages and limits. As with
// jitsi-videobridge, the client opens it, under any label. There are no pings and no close codes, and it is never
// proxied.
//
// # Proxying between nodes
//
// A client keeps using the URL that it was given, and that URL may reach any node. If Lookup does not know the
// endpoint, the node opens the channel at the node that does ([Elsewhere]) and proxies the messages unchanged, so the
// limits of both nodes apply. To the participant's node this is an ordinary channel ([Server.Accept]). If the
// participant moves to the proxying node, the channel is closed and the client reconnects.
package bridge
