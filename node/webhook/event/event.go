// Package event is the message of a webhook, in the format of Standard Webhooks 1.0: its id, its body and its
// signature. It is an engine.
//
// An id depends only on what has happened, never on the node or the time, so every report of one event has the same.
// A new type of event needs a [Type], its fields in [Data], and a subject that tells its occurrences apart.
package event

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/calls/summary"
)

// Type says what has happened.
type Type string

// The types of events.
const (
	RoomOpened        Type = "room.opened"
	RoomClosed        Type = "room.closed"
	ParticipantJoined Type = "participant.joined"
	ParticipantLeft   Type = "participant.left"
	RecordingStored   Type = "recording.stored"
	RecordingDeleted  Type = "recording.deleted"
	RecordingFailed   Type = "recording.failed"
)

// Event is one thing that has happened.
type Event struct {
	ID        string    `json:"-"`
	Type      Type      `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      Data      `json:"data"`
}

// Data holds the details of an event. Each type uses some of the fields.
type Data struct {
	Room        string `json:"room"` // bare JID
	Meeting     string `json:"meeting,omitempty"`
	Participant string `json:"participant,omitempty"` // endpoint id
	Session     string `json:"session,omitempty"`     // one stay of the participant
	Reason      string `json:"reason,omitempty"`
	User        string `json:"user,omitempty"` // only while the audit trail is on
	By          string `json:"by,omitempty"`   // likewise: who has removed the participant

	Summary *summary.Summary `json:"summary,omitempty"` // of a session that has ended at this node

	Recording string    `json:"recording,omitempty"` // its id
	Started   time.Time `json:"started,omitzero"`
	Seconds   float64   `json:"seconds,omitempty"`
	Bytes     int64     `json:"bytes,omitempty"`
	Copies    int       `json:"copies,omitempty"` // if several are kept
	URL       string    `json:"url,omitempty"`    // of the player page
	Token     string    `json:"token,omitempty"`  // for the public routes
	Expires   time.Time `json:"expires,omitzero"` // of the URL and the token
}

// New returns an event. The subject is the id of what it has happened to, at most once.
func New(t Type, subject string, at time.Time, data Data) Event {
	return Event{ID: "msg_" + room.DeriveID(string(t), subject), Type: t, Timestamp: at.UTC().Truncate(time.Millisecond), Data: data}
}

// Body returns the event as JSON.
func (e Event) Body() []byte {
	body, _ := json.Marshal(e) // cannot fail: strings, finite numbers and times of this era
	return body
}

// Sign returns the value of the header webhook-signature for an attempt at a Unix time.
func Sign(key []byte, id string, timestamp int64, body []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "%s.%d.%s", id, timestamp, body))
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
