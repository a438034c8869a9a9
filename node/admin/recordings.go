package admin

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

// Archive reaches the recordings of the whole cluster.
type Archive interface {
	// List returns the recordings of a room, or all if room is empty.
	List(ctx context.Context, room string) (Recordings, error)
	ServeFile(w http.ResponseWriter, r *http.Request, id, name string)
	// Link takes nil for the default lifetime.
	Link(ctx context.Context, id string, seconds *int64) (RecordingLink, error)
	Delete(ctx context.Context, id string) (RecordingDeletion, error)
}

// Recordings is the response of /api/v1/recordings.
type Recordings struct {
	Recordings  []Recording `json:"recordings"`  // newest first
	Complete    bool        `json:"complete"`    // nothing is withheld or unreadable, and every node has answered
	Withheld    int         `json:"withheld"`    // recordings of rooms that are bound to regions without the responding node
	Unreachable []string    `json:"unreachable"` // nodes that, or whose store, did not answer
	// Unreadable counts the recordings with a file that cannot be read, some of which are not listed.
	Unreadable int `json:"unreadable,omitempty"`
}

// Recording describes one recording.
type Recording struct {
	ID      string    `json:"id"`
	Room    string    `json:"room"`            // bare JID
	Title   string    `json:"title,omitempty"` // its own, or its stored room's
	State   string    `json:"state"`           // recording, storing, ready or deleting
	Started time.Time `json:"started"`
	Seconds float64   `json:"seconds"`
	Bytes   int64     `json:"bytes"`
	Node    string    `json:"node"` // that wrote the file
	// Foreign is the origin of a recording that another cluster has made.
	Foreign string `json:"foreign,omitempty"`
	// Copies is empty unless several are kept, each with something that the others missed.
	Copies []RecordingCopy `json:"copies,omitempty"`
}

// RecordingCopy is one of several files of a recording. The parameter copy of a download names it.
type RecordingCopy struct {
	Tag     string  `json:"copy"`
	Seconds float64 `json:"seconds"`
	Bytes   int64   `json:"bytes"`
}

// RecordingLink is the response of /api/v1/recordings/{id}/link.
type RecordingLink struct {
	URL     string    `json:"url"`   // of the player page
	Token   string    `json:"token"` // for the public routes
	Expires time.Time `json:"expires"`
}

// RecordingDeletion is the response to DELETE /api/v1/recordings/{id}.
type RecordingDeletion struct {
	ID          string   `json:"id"`
	Unreachable []string `json:"unreachable"` // nodes that may still have a copy
}

// CheckRecordingID returns an error unless id has the form of a recording's ID.
func CheckRecordingID(id string) error {
	if !catalog.ValidID(id) {
		return errors.New("want the ID of a recording, such as 20260304T100000Z-3fa94c01be27")
	}
	return nil
}

// AddRecordings adds the routes below /api/v1/recordings.
func AddRecordings(mux Mux, archive Archive) {
	mux.HandleFunc("GET /api/v1/recordings", func(w http.ResponseWriter, r *http.Request) {
		// An empty variable in a script that deletes what it lists must not select every room.
		if query := r.URL.Query(); query.Has("room") && query.Get("room") == "" {
			http.Error(w, "room: want a name, or no such parameter", http.StatusBadRequest)
			return
		}
		list, err := archive.List(r.Context(), r.URL.Query().Get("room"))
		list.Recordings = nonNil(list.Recordings)
		list.Unreachable = nonNil(list.Unreachable)
		respond(w, r, list, err)
	})
	withID := func(pattern string, serve func(w http.ResponseWriter, r *http.Request, id string)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := CheckRecordingID(r.PathValue("id")); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			serve(w, r, r.PathValue("id"))
		})
	}
	withID("GET /api/v1/recordings/{id}/{file}", func(w http.ResponseWriter, r *http.Request, id string) {
		archive.ServeFile(w, r, id, r.PathValue("file"))
	})
	withID("POST /api/v1/recordings/{id}/link", func(w http.ResponseWriter, r *http.Request, id string) {
		var seconds *int64
		if query := r.URL.Query(); query.Has("lifetime_seconds") {
			n, _ := strconv.ParseInt(query.Get("lifetime_seconds"), 10, 64) // Link refuses the result of an error
			seconds = &n
		}
		link, err := archive.Link(r.Context(), id, seconds)
		respond(w, r, link, err)
	})
	withID("DELETE /api/v1/recordings/{id}", func(w http.ResponseWriter, r *http.Request, id string) {
		deletion, err := archive.Delete(r.Context(), id)
		deletion.Unreachable = nonNil(deletion.Unreachable)
		respond(w, r, deletion, err)
	})
}
