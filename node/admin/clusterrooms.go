package admin

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

const (
	maxRoomsPerResponse = 1000
	maxFormBytes        = 16 << 10
)

// Operator reaches the rooms of the whole cluster.
type Operator interface {
	// List returns at most limit rooms whose names follow after.
	List(ctx context.Context, after string, limit int) ClusterRooms
	// Intervene removes a participant, or ends the meeting if participant is empty.
	Intervene(ctx context.Context, room, participant, reason string) (Removal, error)
}

// Refusal is an error with its HTTP status.
type Refusal struct {
	Status int
	Text   string
}

func (r Refusal) Error() string { return r.Text }

// ClusterRooms is the response of /api/v1/cluster/rooms.
type ClusterRooms struct {
	Rooms    []ClusterRoom `json:"rooms"`          // sorted by name
	Next     string        `json:"next,omitempty"` // the parameter "after" for the following rooms
	Complete bool          `json:"complete"`       // every node has answered in full
	Nodes    []NodeAnswer  `json:"nodes"`
}

// ClusterRoom is a room with the participants of all nodes that answered.
type ClusterRoom struct {
	Name         string     `json:"name"`                // bare JID
	Title        string     `json:"title,omitempty"`     // of the stored room
	Encrypted    bool       `json:"encrypted,omitempty"` // as in [Room]
	Participants []Occupant `json:"participants"`
}

// Occupant is a participant in a [ClusterRoom].
type Occupant struct {
	ID        string `json:"id"`
	Node      string `json:"node"`
	Moderator bool   `json:"moderator"`
}

// NodeAnswer says whether a node's participants are in the list.
type NodeAnswer struct {
	Name     string `json:"name"`
	Status   string `json:"status"`   // ok, partial, failed, unsupported, dead or apart
	Withheld int    `json:"withheld"` // its rooms that are bound to regions without the responding node
}

// Removal is the response of /api/v1/cluster/rooms/end and /api/v1/cluster/rooms/remove.
type Removal struct {
	Room    string `json:"room"`    // bare JID
	Removed int    `json:"removed"` // participants
}

func (cfg Config) serveClusterRooms(w http.ResponseWriter, r *http.Request) {
	query, limit := r.URL.Query(), maxRoomsPerResponse
	if text := query.Get("limit"); text != "" {
		var err error
		if limit, err = strconv.Atoi(text); err != nil || limit < 1 || limit > maxRoomsPerResponse {
			http.Error(w, fmt.Sprintf("limit: want a number from 1 to %d", maxRoomsPerResponse), http.StatusBadRequest)
			return
		}
	}
	list := cfg.Operator.List(r.Context(), query.Get("after"), limit)
	for i, room := range list.Rooms {
		list.Rooms[i].Title = cfg.Titles.Title(room.Name)
	}
	respond(w, r, list, nil)
}

// intervention serves the route that removes one participant, or the one that ends a meeting.
func (cfg Config) intervention(ofParticipant bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
		if err := r.ParseForm(); err != nil {
			http.Error(w, "want URL-encoded parameters: "+err.Error(), http.StatusBadRequest)
			return
		}
		// A mistaken route or an empty variable in a script must not end the meeting for everybody.
		participant := strings.TrimSpace(r.Form.Get("participant"))
		switch {
		case ofParticipant && participant == "":
			http.Error(w, "participant: want an id of 8 hexadecimal digits", http.StatusBadRequest)
			return
		case !ofParticipant && r.Form.Has("participant"):
			http.Error(w, "participant: this route ends the whole meeting; use /api/v1/cluster/rooms/remove", http.StatusBadRequest)
			return
		}
		removal, err := cfg.Operator.Intervene(r.Context(), r.Form.Get("room"), participant, r.Form.Get("reason"))
		respond(w, r, removal, err)
	}
}
