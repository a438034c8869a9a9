package encoder

import (
	"errors"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var start = time.Unix(1_800_000_000, 0)

// connection is the occupant and the transport of an encoder that is in the room.
type connection struct {
	part.Occupant
	part.SenderTransport
	lastReceived time.Time
}

func (*connection) IsJoined() bool            { return true }
func (*connection) Connected() bool           { return true }
func (c *connection) LastReceived() time.Time { return c.lastReceived }

// newEncoder returns an encoder that counts as stopped a second after its last packet.
func newEncoder(name string, lastReceived time.Time) *Encoder {
	c := &connection{lastReceived: lastReceived}
	cfg := Config{Name: name, Transport: c, MaxSilence: func() time.Duration { return time.Second }}
	return &Encoder{cfg: cfg, endpoint: "0000000a", occupant: c, state: room.Values{}}
}

func TestRestartReplacesOnlyASilentNamesake(t *testing.T) {
	stopped := newEncoder("OBS", start.Add(-time.Second))
	es := &encoders{all: []*Encoder{newEncoder("OBS", start), stopped, newEncoder("Slides", start.Add(-time.Hour))}}
	if former := es.formerSessions(start, newEncoder("OBS", start)); len(former) != 1 || former[0] != stopped {
		t.Errorf("it replaces %v", former)
	}
}

func TestEncoderThatIsHeardAfterItsNamesakeStays(t *testing.T) {
	for heardAfter, want := range map[time.Duration]bool{0: true, lastPacketsDelay: true, lastPacketsDelay + 1: false} {
		e := newEncoder("OBS", start.Add(heardAfter))
		e.namesakeAt = start
		if e.isReplaced(start.Add(time.Second - 1)) {
			t.Error("it is replaced before it counts as stopped")
		}
		if got := e.isReplaced(start.Add(time.Minute)); got != want {
			t.Errorf("heard after %v: replaced is %t", heardAfter, got)
		}
	}
}

func TestPresenceShowsWhatIsForwarded(t *testing.T) {
	e := newEncoder("OBS", start)
	e.addSource("-a0", "", []room.Encoding{{SSRC: 1}})
	e.addSource("-v0", room.Desktop, []room.Encoding{{SSRC: 2}})
	e.mute(room.Audio)
	if !e.sources[0].muted || e.sources[1].muted || !e.outdated {
		t.Errorf("after a mute of the audio, the sources are %+v", e.sources)
	}
	e.forwarded = []room.Source{e.sources[1].Source}
	const want = `{"0000000a-a0":{"muted":true},"0000000a-v0":{"muted":false,"videoType":"desktop"}}`
	if got := e.sourceInfo(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEveryRefusalIsAnError(t *testing.T) {
	for condition, want := range map[string]error{
		"forbidden": ErrBanned, "room-does-not-exist": ErrNotOpen, "service-unavailable": ErrRoomFull, "not-acceptable": ErrStreamKey,
	} {
		refusal := stanza.New(stanza.Client, "error").With(stanza.New("urn:ietf:params:xml:ns:xmpp-stanzas", condition))
		if got := refusalOf(refusal); !errors.Is(got, want) {
			t.Errorf("%s gives %v, want %v", condition, got, want)
		}
	}
	if refusalOf(nil) == nil {
		t.Error("a join without an answer counts as admitted")
	}
}
