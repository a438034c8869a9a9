package caption

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
)

// links keep the frames that each node is sent.
type links map[identity.Name][]wire.Frame

func (l links) Send(to identity.Name, f wire.Frame) bool {
	l[to] = append(l[to], f)
	return true
}

func (links) IsMember(identity.Name) bool     { return true }
func (links) RTT(identity.Name) time.Duration { return 200 * time.Millisecond }

func newTestFeed() (f *Feed, sent links, got *[]Caption) {
	sent, got = links{}, new([]Caption)
	f = NewFeed(&part.Room{JID: "r", Peers: part.Peers{Links: sent, Holders: []identity.Name{"peer"}}}, func(Caption) {})
	f.Subscribe(func(_ time.Time, c Caption) { *got = append(*got, c) })
	return f, sent, got
}

func TestCaptionReachesANodeWithAnotherClock(t *testing.T) {
	here, sent, _ := newTestFeed()
	now := time.Unix(1000, 0)
	here.Publish(now, Caption{ID: "1", Name: "A\u202eda\n", Text: "\xff" + strings.Repeat("é", 3000), Start: now.Add(-3 * time.Second), End: now.Add(-time.Second)})
	if len(sent["peer"]) != 1 || wire.Valid(sent["peer"][0]) != nil {
		t.Fatalf("it sends %v", sent)
	}
	there, forwarded, got := newTestFeed()
	there.HandleFrame(time.Unix(2000, 1e8), "peer", sent["peer"][0].(wire.Caption))
	if c := (*got)[0]; c.Name != "Ada" || !c.Start.Equal(time.Unix(1997, 0)) || !c.End.Equal(time.Unix(1999, 0)) || len(forwarded) > 0 {
		t.Errorf("it gets %q from %v to %v, and forwards %v", c.Name, c.Start, c.End, forwarded)
	}
}

func TestNothingFollowsAFinalCaption(t *testing.T) {
	f, sent, got := newTestFeed()
	for _, isInterim := range []bool{true, true, false, false, true} {
		f.Publish(time.Time{}, Caption{ID: "1", Interim: isInterim})
	}
	if f.HandleFrame(time.Time{}, "peer", wire.Caption{ID: "1"}); len(*got) != 3 || len(sent["peer"]) != 3 {
		t.Errorf("%d are delivered, and %d sent", len(*got), len(sent["peer"]))
	}
	for n := range 2 * maxFinals {
		f.Publish(time.Time{}, Caption{ID: strconv.Itoa(n)})
	}
	if len(f.isFinal) > maxFinals {
		t.Errorf("%d IDs are kept", len(f.isFinal))
	}
}
