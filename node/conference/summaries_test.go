package conference

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
)

// summaryLog collects the summaries of some nodes.
type summaryLog struct {
	mu  sync.Mutex
	all []summary.Summary
}

func (l *summaryLog) add(s summary.Summary) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, s)
}

func (l *summaryLog) only(t *testing.T, c *client) summary.Summary {
	t.Helper()
	wait(time.Second)
	l.mu.Lock()
	defer l.mu.Unlock()
	own := slices.DeleteFunc(slices.Clone(l.all), func(s summary.Summary) bool { return s.Participant != string(c.id) })
	if len(own) != 1 {
		t.Fatalf("the summaries are %+v, want one", own)
	}
	return own[0]
}

func TestBreakoutRoomBelongsToItsSession(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		var log summaryLog
		for _, n := range c.nodes {
			n.metering.OnSummary = log.add
		}
		began := time.Now()
		visitor, other := c.at(0), c.at(1)
		jid := visitor.leaveForBreakoutRoom()
		wait(time.Second)
		other.leaveMainRoom()
		visitor.sendJoin(testNames.Public(jid), "", "")
		other.sendJoin(testNames.Public(jid), "", "")
		wait(time.Second)
		c.nodes[0].transport(visitor).to.Connected()
		wait(3 * time.Second)

		out, err := c.nodes[0].rooms.HandOver(t.Context(), jid, visitor.id, c.nodes[1].mesh.Name())
		if err != nil {
			t.Fatal(err)
		}
		visitor.rig = c.nodes[1].rig
		if err := visitor.rig.rooms.Adopt(t.Context(), jid, []Arrival{{Participant: out.Participant, Session: visitor, Planned: true}}); err != nil {
			t.Fatal(err)
		}
		visitor.rig.router.Closed(visitor, true)
		s := log.only(t, visitor)
		if s.Room != testRoom || s.ID == "" || s.Start.Sub(began) > time.Second || s.MediaSeconds != 3 || len(s.Nodes) != 2 || s.Nodes[1].Cause != summary.Overloaded {
			t.Errorf("the summary is %+v", s)
		}
	})
}

func TestSessionWithoutAMeterIsPartial(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		var log summaryLog
		from, to := c.nodes[0], c.nodes[1]
		to.metering.OnSummary = log.add
		ann, _ := c.at(0), c.at(1)
		wait(10 * time.Second)
		out, err := from.rooms.HandOver(t.Context(), testRoom, ann.id, to.mesh.Name())
		if err != nil {
			t.Fatal(err)
		}
		meter, err := summary.Decode(out.Participant.Meter)
		if err != nil {
			t.Fatal(err)
		}
		out.Participant.Meter, ann.rig = nil, to.rig
		if err := to.rooms.Adopt(t.Context(), testRoom, []Arrival{{Participant: out.Participant, Session: ann, Planned: true}}); err != nil {
			t.Fatal(err)
		}
		to.router.Closed(ann, true)
		s := log.only(t, ann)
		if !s.Partial || s.ID != meter.ID || s.End.Sub(s.Start) < 10*time.Second || s.Nodes[0].Node != string(from.mesh.Name()) || s.Nodes[1].Cause != summary.Moved {
			t.Errorf("the summary is %+v", s)
		}
	})
}

func (*fakeTransport) RemoteAddr() netip.AddrPort { return netip.MustParseAddrPort("192.0.2.1:50000") }

type setLevel struct{ atomic.Uint32 }

func (l *setLevel) Level(interface{ Costs() overload.Costs }) overload.Level {
	return overload.Level(l.Load())
}

func TestSummaryTellsOverloadFromAThinLink(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		var log summaryLog
		var level setLevel
		n := c.nodes[1]
		n.rooms.cfg.Governor = &level
		n.metering.OnSummary = log.add
		n.metering.IsRelay = func(netip.AddrPort) bool { return true }
		c.connect(0, 0)
		cameras, viewer := c.browsers(testRoom, 1)
		stream(2*time.Second, cameras, viewer)
		level.Store(uint32(overload.NoVideo))
		stream(4*time.Second, cameras, viewer)
		level.Store(uint32(overload.Whole))
		c.connect(500e3, 0)
		stream(7*time.Second, cameras, viewer)
		viewer.leave()
		s := log.only(t, viewer.client)
		near := func(got, want float64) bool { return got > want-0.5 && got < want+0.5 }
		if o := s.Overload; o.Node != string(c.nodes[1].mesh.Name()) || !near(o.Seconds, 4) || o.SheddingSeconds != o.Seconds || s.Paused.Overload != o.Seconds {
			t.Errorf("the overload is %+v, and video was paused for %+v", o, s.Paused)
		}
		if s.Reduced.Link+s.Paused.Link < 2 || s.Reduced.Downlink+s.Paused.Downlink > 0 {
			t.Errorf("video was reduced for %+v, and paused for %+v", s.Reduced, s.Paused)
		}
		if s.Transport.Protocol != "turn" || s.Transport.TURNSeconds != s.MediaSeconds {
			t.Errorf("the transport is %+v", s.Transport)
		}
	})
}

func TestPanicEndsSessionsWithASummary(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		var log summaryLog
		r.metering.OnSummary = log.add
		ann := r.client()
		ann.join()
		_ = r.rooms.post(testRoom, false, func(*Conference, time.Time) { inject() })
		if s := log.only(t, ann); s.Reason != "lost" {
			t.Errorf("the summary is %+v", s)
		}
		r.expectPanics(1)
	})
}
