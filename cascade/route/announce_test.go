package route

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const ms = time.Millisecond

func TestAnnounce(t *testing.T) {
	table := NewTable(node(0))
	table.Linked(node(1), 19)
	table.Set(start, node(1), Link{Up: true})
	table.Announce(start)
	now := start
	for _, s := range []struct {
		link Link
		due  time.Duration
		why  string
	}{
		{Link{RTT: 80 * ms, Up: true}, 100 * ms, "a new link"},
		{Link{RTT: 88 * ms, Up: true}, 2000 * ms, "10 % slower"},
		{Link{RTT: 97 * ms, Up: true}, 2100 * ms, "more than 10 % slower"},
		{Link{RTT: 97 * ms, Loss: 30, Up: true}, 4000 * ms, "harmless loss"},
		{Link{RTT: 97 * ms, Loss: 70, Up: true}, 4100 * ms, "more loss than is repaired"},
		{Link{RTT: ms, Loss: 70, Up: true}, 4200 * ms, "much faster"},
		{Link{RTT: 6 * ms, Loss: 70, Up: true}, 6000 * ms, "5 ms slower"},
		{Link{RTT: 6 * ms}, 6100 * ms, "down"},
		{Link{RTT: time.Hour, Loss: 2000, Up: true}, 6200 * ms, "out of range"},
	} {
		table.Set(now, node(2), s.link)
		var got []Announcement
		for got == nil && now.Sub(start) < time.Minute {
			now = now.Add(50 * ms)
			got = table.Announce(now)
		}
		want := []Announcement{{path(1), wire.LinkChanges{Rows: []wire.LinkRow{s.link.row(node(2))}}}}
		if now.Sub(start) != s.due || !cmp.Equal(got, want) || wire.Valid(got[0].Frame) != nil {
			t.Fatalf("%s: %+v after %v, want it after %v", s.why, got, now.Sub(start), s.due)
		}
	}
	if table.Announce(now.Add(time.Hour)) != nil {
		t.Error("an unchanged table is announced")
	}
}

// A peer follows a node through outages, new connections, and restarts with the clock set back.
func TestPeerFollowsChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		version := rapid.Uint16Range(18, 19).Draw(t, "version")
		sender, receiver := NewTable(node(0)), NewTable(node(1))
		now, skew := start, time.Duration(0)
		connect := func(*rapid.T) {
			sender.Unlinked(now.Add(skew), node(1))
			receiver.Unlinked(now, node(0))
			sender.Linked(node(1), version)
			receiver.Linked(node(0), version)
		}
		tick := func() {
			now = now.Add(100 * ms)
			for _, a := range sender.Announce(now.Add(skew)) {
				var err error
				switch f := a.Frame.(type) {
				case wire.LinkState:
					err = receiver.Learn(now, node(0), f)
				case wire.LinkChanges:
					if version > 18 {
						err = receiver.LearnChanges(node(0), f)
					}
				}
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		other := func(t *rapid.T) identity.Name { return node(rapid.IntRange(2, 5).Draw(t, "node")) }
		connect(t)
		t.Repeat(map[string]func(*rapid.T){
			"connect": connect,
			"remove":  func(t *rapid.T) { sender.Remove(other(t)) },
			"outage":  func(*rapid.T) { receiver.Set(now, node(0), Link{Up: !receiver.Up(node(0))}) },
			"cut":     func(t *rapid.T) { sender.Set(now.Add(skew), other(t), Link{}) },
			"measure": func(t *rapid.T) {
				sender.Set(now.Add(skew), other(t), Link{Up: true, RTT: 8 * ms << rapid.IntRange(0, 4).Draw(t, "rtt")})
			},
			"restart": func(t *rapid.T) {
				sender = NewTable(node(0))
				skew -= 30 * time.Second
				connect(t)
			},
			"check": func(t *rapid.T) {
				for range rapid.SampledFrom([]int{1, 120}).Draw(t, "ticks") {
					tick()
				}
				var want []identity.Name
				if receiver.Up(node(0)) {
					want = append(path(0), sender.Reachable(now)...)
				}
				if !slices.Equal(receiver.Reachable(now), want) {
					t.Fatalf("%v are reachable, want %v", receiver.Reachable(now), want)
				}
				rows := receiver.remote[node(0)].rows
				if !maps.EqualFunc(rows, sender.own, func(l Link, o *ownLink) bool { return l == o.Link }) {
					t.Fatalf("the peer has %v, want %v", rows, sender.allLinks(now))
				}
			},
		})
	})
}

// Among 199 noisy links, traffic keeps to the budget, and a link with media that turns lossy is still announced soon.
func TestNoiseKeepsToTheBudget(t *testing.T) {
	const overhead = 130 // bytes of a packet's headers and its acknowledgement
	for jitter, limit := range map[time.Duration]int{5 * ms: 40_000, 50 * ms: 200_000} {
		table, random := NewTable(node(0)), rand.New(rand.NewPCG(1, 2))
		peers := make([]identity.Name, 199)
		for i := range peers {
			peers[i] = identity.Name(fmt.Sprintf("zzzzzzzz%c%c", 'a'+i/26, 'a'+i%26))
			table.Linked(peers[i], 19)
		}
		bits := 0
		for tick := range 700 {
			now := start.Add(time.Duration(tick) * 100 * ms)
			for i := tick % 10; i < len(peers); i += 10 {
				rtt := time.Duration(i)*ms + time.Duration(random.Int64N(int64(jitter)))
				l := Link{RTT: rtt, Loss: uint16(random.IntN(30)), Up: true, Busy: i == 100}
				if l.Busy && tick >= 680 {
					l.Loss = 100
				}
				table.Set(now, peers[i], l)
			}
			for _, a := range table.Announce(now) {
				if tick >= 100 {
					bits += 8 * len(a.To) * (overhead + len(wire.AppendFramed(nil, a.Frame, 19)))
				}
			}
		}
		t.Logf("jitter of %v: %d bit/s", jitter, bits/60)
		if bits/60 > limit || table.announced[peers[100]].Loss != 100 {
			t.Errorf("want at most %d bit/s, and the loss in %+v", limit, table.announced[peers[100]])
		}
	}
}

func TestOutagesOfIdleLinksShareAFrame(t *testing.T) {
	for busy, want := range map[bool]int{false: 1, true: 10} {
		table := amongPeers(199)
		frames := 0
		for i := range 15 {
			now := start.Add(time.Duration(i+1) * 100 * ms)
			table.Set(now, identity.Name(fmt.Sprint(min(i, 9))), Link{Busy: busy})
			frames += len(table.Announce(now))
		}
		if frames != want {
			t.Errorf("busy %t: %d frames for ten outages, want %d", busy, frames, want)
		}
	}
}

// Peers that are short of CPU answer heartbeats late, and most of all when they have a death to handle.
func TestQueuingDelayIsUrgentOnlyWithMedia(t *testing.T) {
	for busy, want := range map[bool]time.Duration{false: 2 * time.Second, true: 100 * ms} {
		table := NewTable(node(0))
		table.Linked(node(1), 19)
		l := Link{RTT: 20 * ms, MinRTT: 20 * ms, Up: true, Busy: busy}
		table.Set(start, node(1), l)
		table.Announce(start)
		l.RTT = 200 * ms
		table.Set(start, node(1), l)
		var waited time.Duration
		for table.Announce(start.Add(waited)) == nil && waited < time.Minute {
			waited += 50 * ms
		}
		if waited != want {
			t.Errorf("busy %t: announced after %v, want %v", busy, waited, want)
		}
	}
}

// Starved peers flap, and a frame for each flip would keep them starved.
func TestFlappingIdleLinksCostAFrameASecond(t *testing.T) {
	table := amongPeers(199)
	frames := 0
	for i := range 600 {
		now := start.Add(time.Duration(i+1) * 100 * ms)
		peer := identity.Name(fmt.Sprint(i % 250)) // some are new members
		table.Set(now, peer, Link{Up: !table.Up(peer)})
		frames += len(table.Announce(now))
	}
	if frames < 40 || frames > 60 {
		t.Errorf("%d frames in a minute, want 40 to 60", frames)
	}
}

// amongPeers returns a table whose links are up and announced.
func amongPeers(n int) *Table {
	table := NewTable(node(0))
	for i := range n {
		table.Linked(identity.Name(fmt.Sprint(i)), 19)
		table.Set(start, identity.Name(fmt.Sprint(i)), Link{Up: true})
	}
	table.Announce(start)
	return table
}
