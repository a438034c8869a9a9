// Package summary is what a node knows of one session when it ends. It is an engine.
//
// A [Meter] sums up the intervals of a session and travels with it from node to node. Its size is bounded, however long
// the session lasts. The node at which the session ends turns it into a [Summary].
//
// The JSON of [Summary] is a kept format: fields may be added, and [Version] rises only if one changes its meaning.
// Loss is a share from 0 to 1, bitrates are in kbit/s, and what was not measured is left out.
package summary

import "time"

// Version is that of the JSON format.
const Version = 1

// Summary describes one session: one stay of a participant in a meeting, at whichever nodes.
type Summary struct {
	Version     int       `json:"version"`
	ID          string    `json:"id"`   // the webhooks' session: 24 hex digits
	Room        string    `json:"room"` // bare JID of the main room
	Meeting     string    `json:"meeting,omitempty"`
	Participant string    `json:"participant"`    // endpoint ID
	User        string    `json:"user,omitempty"` // only in kept calls
	Kind        string    `json:"kind,omitempty"` // "encoder", "caller" or "chat"; empty for a client with media
	Start       time.Time `json:"start"`
	End         time.Time `json:"end"`
	Reason      string    `json:"reason"` // as in the webhook participant.left
	// NodeFailed says that the session ended with the death of its node, and that its standby has summed it up.
	NodeFailed bool `json:"node_failed,omitempty"`
	// Partial says that the session came from another node without its meter, and that the figures begin after that.
	Partial bool `json:"partial,omitempty"`

	Nodes     []Stay    `json:"nodes"`               // the first and the latest, at most [MaxStays]
	HandOvers int       `json:"handovers,omitempty"` // all of them
	Transport Transport `json:"transport,omitzero"`

	MediaSeconds   float64   `json:"media_seconds"`            // with a connected transport
	SilentSeconds  float64   `json:"silent_seconds,omitempty"` // its media did not connect, or nothing arrived from it
	RTT            Measure   `json:"rtt_ms,omitzero"`
	Uplink         Direction `json:"uplink,omitzero"`   // from the client to its node
	Downlink       Direction `json:"downlink,omitzero"` // from its node to the client
	LowestEstimate Extreme   `json:"lowest_estimate_kbps,omitzero"`
	Paused         Causes    `json:"paused_seconds,omitzero"`  // some wanted video was not sent at all
	Reduced        Causes    `json:"reduced_seconds,omitzero"` // some wanted video was sent in a lower layer
	Link           Link      `json:"link,omitzero"`
	Senders        Senders   `json:"senders,omitzero"`
	Overload       Overload  `json:"overload,omitzero"`
	Client         Client    `json:"client,omitzero"`

	Series  Series  `json:"series,omitzero"`
	Verdict Verdict `json:"verdict,omitzero"`
}

// Verdict says what most impaired a session.
type Verdict struct {
	Cause string `json:"cause"`
	Text  string `json:"text"` // one sentence, without names of rooms or people
}

// MaxStays bounds [Summary].Nodes.
const MaxStays = 8

// Stay is the time of a session at one node. It lasts until the next begins.
type Stay struct {
	Node  string    `json:"node"`
	From  time.Time `json:"from"`
	Cause Arrival   `json:"cause"`
}

// Arrival says why a session came to a node.
type Arrival string

// The arrivals.
const (
	Joined     Arrival = "joined"
	Drained    Arrival = "drain"    // its former node was drained or stopped
	Overloaded Arrival = "overload" // its former node was full
	Moved      Arrival = "move"     // for a reason that its former node did not tell
	Resumed    Arrival = "resume"   // its client reconnected at this node
	FailedOver Arrival = "failover" // its former node died
)

// Transport is the way between the client and its node.
type Transport struct {
	Protocol    string  `json:"protocol,omitempty"` // of the last path: "udp", or "turn" through a TURN server of the cluster
	TURNSeconds float64 `json:"turn_seconds,omitempty"`
	Connections int     `json:"connections,omitempty"` // media sessions that connected
	Failures    int     `json:"failures,omitempty"`    // media sessions that failed
}

// Measure is a value over the whole session, and in its worst interval.
type Measure struct {
	Mean  float64 `json:"mean"`
	Worst Extreme `json:"worst,omitzero"`
}

// Extreme is the value of one interval, and when that ended.
type Extreme struct {
	Value float64   `json:"value"`
	At    time.Time `json:"at"`
}

// Direction is one direction between the client and its node. A packet that was lost and then repaired counts as lost.
// One that was lost before it reached the node does not count for the downlink.
type Direction struct {
	Packets      uint64  `json:"packets"` // whose fate is known
	Lost         uint64  `json:"lost"`
	Loss         Measure `json:"loss"`
	LossySeconds float64 `json:"lossy_seconds,omitempty"` // in intervals that lost at least [Lossy]
	Bitrate      Measure `json:"kbps"`                    // the worst is the lowest of an interval with media
}

// Lossy is the loss from which an interval counts as lossy, if that is at least three packets.
const Lossy = 0.03

// Causes divides a time by what held video back.
type Causes struct {
	Downlink float64 `json:"downlink,omitempty"`
	Link     float64 `json:"link,omitempty"` // or an overload of the node at its other end
	Overload float64 `json:"overload,omitempty"`
}

// Link describes the links between nodes that carried media which the session received.
type Link struct {
	From         string  `json:"from,omitempty"` // the link with the worst interval
	To           string  `json:"to,omitempty"`
	Seconds      float64 `json:"seconds"` // with media from other nodes
	Loss         Measure `json:"loss"`    // before repair, of the worst link in each interval
	LossySeconds float64 `json:"lossy_seconds,omitempty"`
}

// Senders describes the uplinks of the participants at the same node whose media the session received.
type Senders struct {
	Loss         Measure `json:"loss"` // of the worst lossy uplink in each interval
	LossySeconds float64 `json:"lossy_seconds,omitempty"`
}

// Overload is the time for which the session's node was overloaded.
type Overload struct {
	Node    string  `json:"node,omitempty"` // the last that was
	Seconds float64 `json:"seconds"`
	// SheddingSeconds is the part in which the node limited the video of the session's room.
	SheddingSeconds float64 `json:"shedding_seconds,omitempty"`
}

// Client is what the client has reported. Nothing in it is verified.
type Client struct {
	// Atoll's page reports these sums.
	Seconds                 float64 `json:"seconds,omitempty"`                   // that its reports cover
	CPULimitedSeconds       float64 `json:"cpu_limited_seconds,omitempty"`       // its encoder lacked CPU time
	BandwidthLimitedSeconds float64 `json:"bandwidth_limited_seconds,omitempty"` // its encoder lacked bandwidth
	StalledSeconds          float64 `json:"stalled_seconds,omitempty"`           // its timers ran late
	FrozenSeconds           float64 `json:"frozen_seconds,omitempty"`            // received video stood still
	ConcealedSeconds        float64 `json:"concealed_seconds,omitempty"`         // received audio was made up
	Frames                  float64 `json:"frames,omitempty"`                    // of received video
	DroppedFrames           float64 `json:"dropped_frames,omitempty"`            // received and not shown
	DroppingSeconds         float64 `json:"dropping_seconds,omitempty"`          // it dropped a fifth of the frames, without being stalled

	// These come from EndpointStats, which Jitsi's clients send too.
	Quality      Measure `json:"quality,omitzero"` // from 0 to 100; the worst is the lowest
	UplinkLoss   Measure `json:"uplink_loss,omitzero"`
	DownlinkLoss Measure `json:"downlink_loss,omitzero"` // includes what was lost before the node
}

// MaxPoints bounds a [Series].
const MaxPoints = 60

// Series is the course of a session. Point i covers the step that begins at Start + i × StepSeconds, and all lists have
// the same length. RTT and loss are the worst of a step, the estimate is the lowest, and the others are means. A step
// without media has zeros, and so has the estimate of a downlink that showed no limit.
type Series struct {
	Start        time.Time `json:"start"`
	StepSeconds  float64   `json:"step_seconds"`
	RTT          []float64 `json:"rtt_ms"`
	UplinkLoss   []float64 `json:"uplink_loss"`
	DownlinkLoss []float64 `json:"downlink_loss"`
	LinkLoss     []float64 `json:"link_loss"`
	Uplink       []float64 `json:"uplink_kbps"`
	Downlink     []float64 `json:"downlink_kbps"`
	Estimate     []float64 `json:"estimate_kbps"`
	Paused       []float64 `json:"paused"` // share of the step
}

// Brief returns s without its series.
func (s Summary) Brief() Summary {
	s.Series = Series{}
	return s
}
