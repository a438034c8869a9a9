package admin

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/settings"
)

// Cluster is the response of /api/v1/cluster.
type Cluster struct {
	Self    string      `json:"self"` // name of the responding node
	Members []Member    `json:"members"`
	Links   []Link      `json:"links"`
	Here    LocalStatus `json:"here"`

	SettingsVersion string `json:"settings_version,omitempty"`
}

// LocalStatus describes the responding node.
type LocalStatus struct {
	Participants int `json:"participants"`
	WithoutMedia int `json:"without_media"` // should receive audio and video but have received none for a while

	SecretFile  string `json:"secret_file,omitempty"`  // the file that the node follows
	SecretError string `json:"secret_error,omitempty"` // why it is not in effect
}

// Member is one node of the cluster.
type Member struct {
	Name    string `json:"name"`
	Region  string `json:"region"`
	State   string `json:"state"`   // alive, dead, left, or apart (only one of the two nodes has login)
	Address string `json:"address"` // gossip address, host:port
	Self    bool   `json:"self"`    // the responding node
	Version string `json:"version"`
	Drain   bool   `json:"drain"` // accepts no new participants

	Secrets  []identity.Fingerprint `json:"secrets,omitempty"` // as last heard; the first signs
	Settings settings.Report        `json:"settings,omitzero"` // how it departs from the cluster's
}

// Link connects the responding node to a peer. Its counters start with the first connection to that peer.
type Link struct {
	To      string  `json:"to"`
	Up      bool    `json:"up"`      // heartbeats arrive
	Control bool    `json:"control"` // the control connection is established
	Media   bool    `json:"media"`   // a media connection is established, dialled by either side
	RTTms   float64 `json:"rtt_ms"`
	Loss    float64 `json:"loss"`    // 0 to 1
	Outages uint64  `json:"outages"` // how often Up became false

	SentPackets     uint64  `json:"sent_packets"` // media and its feedback
	SentBytes       uint64  `json:"sent_bytes"`
	ReceivedPackets uint64  `json:"received_packets"`
	ReceivedBytes   uint64  `json:"received_bytes"`
	Dropped         Dropped `json:"dropped"`

	Carrier *Carrier `json:"carrier,omitempty"` // absent without a media connection that repairs loss
}

// Carrier is the state of the media that the responding node sends over a link.
type Carrier struct {
	Estimate         int     `json:"estimate_bps"`       // bandwidth estimate; 0 while the path has shown no limit
	LossBeforeRepair float64 `json:"loss_before_repair"` // 0 to 1, over about the last 10 s
	LossAfterRepair  float64 `json:"loss_after_repair"`
	ShedLayers       int     `json:"shed_layers"`
	ShedSources      int     `json:"shed_sources"`
	ShedBitrate      int     `json:"shed_bps"`
}

// Dropped counts what the node dropped before sending because the link was congested.
type Dropped struct {
	Audio       uint64 `json:"audio"`
	Speaker     uint64 `json:"speaker"` // video of the dominant speaker
	Video       uint64 `json:"video"`
	Discardable uint64 `json:"discardable"` // frames that no other frame references
}

// Rooms is the response of /api/v1/rooms: the rooms that have a participant at this node.
type Rooms struct {
	Rooms []Room `json:"rooms"`
}

// Room is the responding node's view of a whole room, across all nodes.
type Room struct {
	Name         string        `json:"name"`            // bare JID
	Title        string        `json:"title,omitempty"` // of the stored room
	Nodes        []string      `json:"nodes"`           // nodes with a participant in the room
	Sequencer    string        `json:"sequencer"`
	Encrypted    bool          `json:"encrypted,omitempty"` // end to end, by the web client
	Participants []Participant `json:"participants"`
	Sources      []Source      `json:"sources"`
}

// Participant is one occupant of a room.
type Participant struct {
	ID   string `json:"id"`   // endpoint id
	Node string `json:"node"` // the participant's node
}

// Source is one microphone, camera or screen, with its route to and from the responding node.
type Source struct {
	Name      string   `json:"name"`
	Kind      string   `json:"kind"`                 // audio, video
	VideoType string   `json:"video_type,omitempty"` // camera, desktop
	Node      string   `json:"node"`                 // the owner's node
	From      string   `json:"from"`                 // node at which this one subscribes; this node for a local source
	Upstream  string   `json:"upstream"`             // like From, but empty if the source is local or has no subscriber here
	Path      []string `json:"path"`                 // from the owner's node to this one; empty without a subscription
	Height    int      `json:"height"`               // subscribed height, or the height requested of a local source; 0 without subscribers
	RelayedTo []string `json:"relayed_to"`           // nodes that subscribe to the source at this node
	Layers    []int    `json:"layers"`               // encodings being received; 0 is the lowest
}
