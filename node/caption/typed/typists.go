// Package typed turns what people type into captions: the lines of appointed participants ([Typists]), whose messages node/caption specifies,
// and the posts of a captioner's software ([Captioner]). It is an engine.
//
// Every node of a room follows both through the room's feed, so another node can continue a line.
package typed

import (
	"encoding/json"
	"maps"
	"regexp"
	"time"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
)

// Refusal is why text has not become a caption.
type Refusal string

// The refusals.
const (
	NotAppointed Refusal = "not-appointed"
	WrongKey     Refusal = "wrong-key"
	TooLong      Refusal = "too-long"
	TooFast      Refusal = "too-fast"
	Malformed    Refusal = "malformed"
)

const (
	maxLineRunes = 500
	// A typist may send a burst of messages, and then one per interval.
	typistBurst, typistInterval = 30, 100 * time.Millisecond
)

var lineID = regexp.MustCompile(`^[A-Za-z0-9]{1,32}$`)

// allowance is the time at which a sender has its whole burst again.
type allowance time.Time

func (a *allowance) take(now time.Time, burst int, interval time.Duration) bool {
	used := max(time.Time(*a).Sub(now), 0)
	if used >= time.Duration(burst)*interval {
		return false
	}
	*a = allowance(now.Add(used + interval))
	return true
}

// Typists takes the lines of a room's appointed participants.
type Typists struct {
	part.Base
	room  *part.Room
	feed  *caption.Feed
	known map[room.EndpointID]*typist
}

type typist struct {
	allowance
	line  string // the ID of its last caption
	start time.Time
}

// Parts is the [part.Factory] of a room's typists and its captioner.
func Parts(r *part.Room) []part.Part {
	feed := part.Find[*caption.Feed](r)
	return []part.Part{NewTypists(r, feed), NewCaptioner(r, feed)}
}

// NewTypists returns the typists of a room.
func NewTypists(r *part.Room, feed *caption.Feed) *Typists {
	ts := &Typists{room: r, feed: feed, known: map[room.EndpointID]*typist{}}
	feed.Subscribe(func(_ time.Time, c caption.Caption) {
		if c.Typed && c.Speaker != "" {
			t := ts.typist(c.Speaker)
			t.line = c.ID
			t.start = c.Start
		}
	})
	return ts
}

func (ts *Typists) typist(id room.EndpointID) *typist {
	if ts.known[id] == nil {
		maps.DeleteFunc(ts.known, func(other room.EndpointID, _ *typist) bool {
			_, isPresent := ts.room.Replica.Occupant(other)
			return !isPresent
		})
		ts.known[id] = new(typist)
	}
	return ts.known[id]
}

type message struct {
	Type, ID, Text, Language string
	Interim                  bool `json:"is_interim"`
	Sealed                   bool
}

// HandleMessage implements [part.MessageHandler].
func (ts *Typists) HandleMessage(now time.Time, m part.Message) bool {
	from := room.EndpointID(m.From)
	if m.To != caption.Sender || !ts.room.Roster.IsLocal(from) {
		return false
	}
	if refusal := ts.Handle(now, from, m.Payload); refusal != nil {
		ts.room.Roster.SendMessage(from, part.Message{From: caption.Sender, Payload: refusal})
	}
	return true
}

// Handle takes the payload of a local participant's message to [caption.Sender]. It returns that of a refusal, or nil.
func (ts *Typists) Handle(now time.Time, from room.EndpointID, payload json.RawMessage) json.RawMessage {
	var m message
	refusal := Malformed
	if json.Unmarshal(payload, &m) == nil && m.Type == "typed-caption" && lineID.MatchString(m.ID) {
		refusal = ts.publish(now, from, m)
	}
	if refusal == "" {
		return nil
	}
	if !lineID.MatchString(m.ID) {
		m.ID = ""
	}
	reply, _ := json.Marshal(map[string]any{"type": "caption-refused", "id": m.ID, "reason": refusal}) // cannot fail: only strings
	return reply
}

func (ts *Typists) publish(now time.Time, from room.EndpointID, m message) Refusal {
	o, isPresent := ts.room.MUC.Occupant(string(from))
	if !isPresent || !captions.IsTypist(ts.room.Replica, o.ID) {
		return NotAppointed
	}
	t := ts.typist(from)
	switch {
	case !t.take(now, typistBurst, typistInterval):
		return TooFast
	case len(m.Text) > wire.MaxCaptionText, !m.Sealed && utf8.RuneCountInString(m.Text) > maxLineRunes:
		return TooLong
	case m.Sealed && !ts.room.MUC.IsEncrypted(), m.Language != "" && !captions.IsLanguageTag(m.Language):
		return Malformed
	}
	c := caption.Caption{
		ID: "typed-" + string(from) + "-" + m.ID, Speaker: from, Name: o.Name(), Language: m.Language, Text: m.Text,
		Start: now, End: now, Interim: m.Interim, Typed: true, Sealed: m.Sealed,
	}
	if t.line == c.ID {
		c.Start = t.start
	}
	ts.feed.Publish(now, c)
	return ""
}
