package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/atoll-mesh/atoll/node/doctor"
)

// Survey asks the nodes of the cluster about themselves.
type Survey interface {
	Nodes(context.Context) (ClusterNodes, error)
	Meeting(ctx context.Context, jid string) (Meeting, error)
	Differences(context.Context) Differences
	Doctor(ctx context.Context, node string) (doctor.Report, error)
}

// ClusterNodes is the response of /api/v1/cluster/nodes.
type ClusterNodes struct {
	Self  string    `json:"self"`
	Time  time.Time `json:"time"` // when the nodes were asked
	Nodes []Node    `json:"nodes"`
}

// Node is a member as the responding node sees it, with what it says of itself.
type Node struct {
	Member  Member      `json:"member"`
	Load    float64     `json:"load"` // 0 to 1; 1 only while it sheds video
	Started time.Time   `json:"started,omitzero"`
	Status  string      `json:"status"`           // as in [NodeAnswer]
	Report  *NodeReport `json:"report,omitempty"` // if the status is ok
}

// NodeReport is what only a node itself knows.
type NodeReport struct {
	Rooms           int    `json:"rooms"`
	Participants    int    `json:"participants"`
	WithoutMedia    int    `json:"without_media"`
	SettingsVersion string `json:"settings_version,omitempty"`
	Links           []Link `json:"links"`
}

// Meeting is the response of /api/v1/cluster/meeting: one room, put together from the views of its nodes.
type Meeting struct {
	Name         string       `json:"name"`            // bare JID
	Title        string       `json:"title,omitempty"` // of the stored room
	Sequencer    string       `json:"sequencer"`
	Encrypted    bool         `json:"encrypted,omitempty"`
	Participants []Attendee   `json:"participants"` // empty if no node that answered has the meeting
	Streams      []Stream     `json:"streams"`
	Nodes        []NodeAnswer `json:"nodes"`
}

// Attendee is a participant of a [Meeting].
type Attendee struct {
	ID        string `json:"id"`
	Name      string `json:"name"` // the display name
	Node      string `json:"node"`
	Moderator bool   `json:"moderator"`
	State     string `json:"state,omitempty"` // media, signalling or suspended; empty if its node did not answer
}

// Stream is a source with its way through the cluster.
type Stream struct {
	Name      string  `json:"name"`
	Kind      string  `json:"kind"`
	VideoType string  `json:"video_type,omitempty"`
	Node      string  `json:"node"` // the owner's
	Routes    []Route `json:"routes"`
}

// Route is how a stream reaches one node.
type Route struct {
	Path   []string `json:"path"`   // from the owner's node; that node alone for the stream's arrival from its owner
	Height int      `json:"height"` // of the highest encoding that the last node forwards, or 0
	Layers []int    `json:"layers"` // encodings that arrive at the last node
}

// Differences is the response of /api/v1/cluster/settings.
type Differences struct {
	Settings []Difference `json:"settings"` // sorted by key
	Nodes    []NodeAnswer `json:"nodes"`
}

// Difference is a setting that is not the same at all nodes that answered, or of which a node has its own value.
type Difference struct {
	Key      string    `json:"key"`
	Scope    string    `json:"scope"`    // node, cluster or access
	Variants []Variant `json:"variants"` // the most common first
}

// Variant is one value of a setting, without secrets.
type Variant struct {
	Value string   `json:"value"`         // empty for the default
	Own   bool     `json:"own,omitempty"` // it overrides or restricts the cluster's
	Nodes []string `json:"nodes"`
}

// maxJIDBytes is the limit of RFC 7622 for a local part, an @ and a domain.
const maxJIDBytes = 2047

func (cfg Config) handleSurvey(mux Mux) {
	mux.HandleFunc("GET /api/v1/cluster/nodes", func(w http.ResponseWriter, r *http.Request) {
		nodes, err := cfg.Survey.Nodes(r.Context())
		if err != nil {
			respond(w, r, nil, err)
			return
		}
		// The links grow with the square of the nodes, and indentation would double their size.
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(nodes) // fails only when the client is gone
	})
	mux.HandleFunc("GET /api/v1/cluster/meeting", func(w http.ResponseWriter, r *http.Request) {
		jid := r.URL.Query().Get("room")
		if jid == "" || len(jid) > maxJIDBytes {
			http.Error(w, "room: want a name from /api/v1/cluster/rooms", http.StatusBadRequest)
			return
		}
		meeting, err := cfg.Survey.Meeting(r.Context(), jid)
		meeting.Title = cfg.Titles.Title(jid)
		respond(w, r, meeting, err)
	})
	mux.HandleFunc("GET /api/v1/cluster/settings", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, cfg.Survey.Differences(r.Context()), nil)
	})
	mux.HandleFunc("GET /api/v1/cluster/doctor", func(w http.ResponseWriter, r *http.Request) {
		report, err := cfg.Survey.Doctor(r.Context(), r.URL.Query().Get("node"))
		respond(w, r, report, err)
	})
}
