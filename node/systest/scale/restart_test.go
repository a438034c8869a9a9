//go:build long

package scale

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

func TestScaleRollingRestart(t *testing.T) {
	runWorkday(t, func(d *workday) {
		for _, m := range d.Machines {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			result := m.Node.Drain(ctx)
			cancel()
			if result.Left+result.Invited+result.Without > 0 {
				d.T.Errorf("the drain of %s has not moved everybody: %+v", m.Addr(), result)
			}
			m.Stop()
			m.Start()
			d.awaitHealth(m)
		}
	})
}

func TestScaleLostRegion(t *testing.T) {
	runWorkday(t, func(d *workday) {
		var lost []*testcluster.Machine[*node.Node]
		for i := 0; i < len(d.Machines); i += globeRegions {
			m := d.Machines[i]
			m.Cut(m.Host.Kill)
			lost = append(lost, m)
		}
		testcluster.Together(lost, (*testcluster.Machine[*node.Node]).Stop)
	})
}

// workday is 50 nodes with meetings of three. Every second meeting spans two regions, and the others are on one node.
type workday struct {
	*globe
	talkers             []*talker
	departures, resumes atomic.Int32
}

type talker struct {
	*participant.Participant
	audio *load.BeaconLog
}

// runWorkday requires that all meetings outlast an event, and the time that a lost session is kept.
func runWorkday(t *testing.T, event func(*workday)) {
	t.Helper()
	runGlobe(t, 50, func(g *globe) {
		d := &workday{globe: g}
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		for i := range 25 {
			for _, machine := range []int{2 * i, 2 * i, 2*i + i%2} {
				d.add(machine, fmt.Sprint("room", i))
			}
		}
		for _, p := range d.talkers {
			running.Go(func() { p.talk(ctx) })
			running.Go(func() { d.stayConnected(ctx, p) })
		}
		time.Sleep(10 * time.Second)
		d.check("before")
		event(d)
		time.Sleep(75 * time.Second)
		d.check("after")
		d.T.Logf("50 nodes, %d people: %d resumptions, %d departures", len(d.talkers), d.resumes.Load(), d.departures.Load())
		if d.resumes.Load() == 0 || d.departures.Load() > 0 {
			d.T.Error("want resumptions, and no departure")
		}
	})
}

func (d *workday) add(machine int, room string) {
	p := &talker{audio: load.NewBeaconLog()}
	p.Participant = d.join(machine, participant.Config{
		Room: room, SSRCs: participant.SSRCs{Audio: 1}, OnRTP: p.audio.RTP, OnChannel: func() {}, ReceiverReports: true,
		OnStanza: func(_ []byte, st *stanza.Element) {
			if st.Local == "presence" && st.Attr("type") == "unavailable" {
				d.departures.Add(1)
			}
		},
	})
	d.talkers = append(d.talkers, p)
}

func (p *talker) talk(ctx context.Context) {
	beacon := load.NewBeacon(p.Endpoint(), 1, 0)
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		if transport := p.Transport(); transport != nil {
			_ = beacon.Send(ctx, transport) // it fails while a media session begins or ends
		}
	}
}

// stayConnected resumes where the last offer points, or else in the second region.
func (d *workday) stayConnected(ctx context.Context, p *talker) {
	for {
		select {
		case <-p.Stream().Failed():
		case <-ctx.Done():
			return
		}
		p.Stream().Cut()
		err := p.Stream().Resume(ctx, p.Destination()+"/xmpp-websocket")
		for i := 1; err != nil && i < len(d.Machines); i += globeRegions {
			time.Sleep(time.Second)
			err = p.Stream().Resume(ctx, d.Machines[i].WebSocket())
		}
		if err != nil {
			d.T.Errorf("%s cannot resume: %v", p.Endpoint(), err)
			return
		}
		d.resumes.Add(1)
	}
}

func (d *workday) awaitHealth(m *testcluster.Machine[*node.Node]) {
	for range 100 {
		time.Sleep(200 * time.Millisecond)
		response, _ := d.Fetch(http.MethodGet, m.URL("/about/health"), "")
		if response.StatusCode == http.StatusOK {
			return
		}
	}
	d.T.Fatalf("%s does not become healthy", m.Addr())
}

func (d *workday) check(when string) {
	for _, p := range d.talkers {
		p.audio.Take()
		p.Chat(when)
	}
	time.Sleep(2 * time.Second)
	for _, p := range d.talkers {
		state := p.State()
		chats := 0
		for _, chat := range state.Chats {
			if chat.Body == when {
				chats++
			}
		}
		heard := len(p.audio.Take())
		if heard != 2 || chats != 3 || len(state.Occupants) != 4 { // with the focus
			d.T.Errorf("%s: %s in %s hears %d, reads %d and sees %d",
				when, p.Endpoint(), p.RoomJID(), heard, chats, len(state.Occupants))
		}
	}
}
