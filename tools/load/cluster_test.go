//go:build load

package load_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const (
	crowdSize       = 100 // participants
	beaconCount     = 30  // participants that send audio and video
	videosPerClient = 3
	maxJoinTime     = 15 * time.Second
	// settleTimeout bounds the time for subscriptions to propagate and video to arrive.
	settleTimeout = 20 * time.Second
	// In measureWindow everything requested must arrive, and nothing else.
	measureWindow = 3 * time.Second
)

type attendee struct {
	*participant.Participant
	node      int // index
	beacons   *load.BeaconLog
	requested map[string]bool // sources
}

// A hundred participants join one room over three nodes. All beacons use the same SSRCs, which are scoped to their participant.
func TestHundredGetWhatTheyAskForOverThreeNodes(t *testing.T) {
	cluster, err := load.StartCluster(t.Context(), binary(t), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			for _, n := range cluster.Nodes {
				t.Logf("log of %s:\n%s", n.Admin, n.Log())
			}
		}
	})
	all := joinAll(t, cluster)
	t.Cleanup(func() {
		each(all, func(a *attendee) error {
			a.Leave()
			return nil
		})
	})
	sending, stop := context.WithCancel(t.Context())
	var beaming sync.WaitGroup
	defer beaming.Wait()
	defer stop()
	for _, a := range all[:beaconCount] {
		beaming.Go(func() {
			if err := load.NewBeacon(a.Endpoint(), 1, 2).Send(sending, a.Transport()); err != nil && sending.Err() == nil {
				t.Errorf("participant at node %d: %v", a.node+1, err)
			}
		})
	}
	if err := requestVideos(all); err != nil {
		t.Fatal(err)
	}

	asked := time.Now()
	for deadline := asked.Add(settleTimeout); ; pause(t, time.Second) {
		each(all, func(a *attendee) error { a.beacons.Take(); return nil })
		pause(t, time.Second)
		problems := mismatches(all)
		if len(problems) == 0 {
			t.Logf("all get what they asked for %.1f s later", time.Since(asked).Seconds())
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("after %v %d of %d do not get what they asked for:\n%s", settleTimeout, len(problems), crowdSize, strings.Join(problems[:min(len(problems), 5)], "\n"))
		}
	}
	each(all, func(a *attendee) error { a.beacons.Take(); return nil })
	pause(t, measureWindow)
	for _, c := range mismatches(all) {
		t.Error(c)
	}
	duplicates, foreign := 0, 0
	for _, a := range all {
		duplicates += a.beacons.Duplicates()
		foreign += a.beacons.Foreign()
		if err := a.Err(); err != nil {
			t.Error(err)
		}
	}
	if duplicates != 0 || foreign != 0 {
		t.Errorf("%d duplicate and %d foreign packets", duplicates, foreign)
	}
	checkSentOncePerLink(t, cluster)
}

// joinAll joins everybody, a third at each node, and checks the time until all have media.
func joinAll(t *testing.T, cluster *load.Cluster) []*attendee {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*maxJoinTime)
	defer cancel()
	all := make([]*attendee, crowdSize)
	for i := range all {
		all[i] = &attendee{node: i % len(cluster.Nodes), beacons: load.NewBeaconLog(), requested: map[string]bool{}}
	}
	started := time.Now()
	errs := each(all, func(a *attendee) error {
		cfg := participant.Config{
			URL: cluster.Nodes[a.node].URL, Domain: cluster.Nodes[a.node].Domain, Room: "crowd", Name: fmt.Sprintf("at %d", a.node+1), OnRTP: a.beacons.RTP,
		}
		if slices.Index(all, a) < beaconCount {
			cfg.SSRCs = participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}}
		}
		var err error
		if a.Participant, err = participant.Join(ctx, cfg); err != nil {
			return err
		}
		return a.AwaitMedia(ctx)
	})
	elapsed := time.Since(started)
	if errs != nil {
		for _, a := range all {
			if a.Participant != nil {
				a.Leave()
			}
		}
		t.Fatalf("after %v: %v", elapsed, errs[0])
	}
	t.Logf("%d participants have media after %.1f s", crowdSize, elapsed.Seconds())
	if elapsed > maxJoinTime {
		t.Errorf("joining took %v, want %v or less", elapsed, maxJoinTime)
	}
	return all
}

// requestVideos requests videos from all nodes in turn, so that each video has ten subscribers.
func requestVideos(all []*attendee) error {
	for i, a := range all {
		heights := map[string]any{}
		for _, b := range all[:beaconCount] {
			if b != a {
				a.requested[b.Endpoint()+"-a0"] = true
			}
		}
		for k := 1; len(heights) < videosPerClient; k++ {
			b := all[(i+7*k)%beaconCount]
			if b == a {
				continue
			}
			name := b.Endpoint() + "-v0"
			heights[name] = map[string]any{"maxHeight": 180}
			a.requested[name] = true
		}
		err := a.Bridge(map[string]any{
			"colibriClass": "ReceiverVideoConstraints", "lastN": -1, "defaultConstraints": map[string]any{"maxHeight": 0}, "constraints": heights,
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// mismatches reports the received sources, identified by payload, that differ from the requested ones or that arrived
// on an SSRC which the bridge channel maps to another source.
func mismatches(all []*attendee) (problems []string) {
	for i, a := range all {
		mapped, heard := a.State().Maps, map[string]bool{}
		for h := range a.beacons.Take() {
			heard[h.Source] = true
			if m, ok := mapped[h.SSRC]; !ok || m.Source != h.Source {
				problems = append(problems, fmt.Sprintf("participant %d at node %d: %s on %d, which the map says is %q", i, a.node+1, h.Source, h.SSRC, m.Source))
			}
		}
		if !maps.Equal(heard, a.requested) {
			problems = append(problems, fmt.Sprintf("participant %d at node %d: lacks %v, was not to get %v", i, a.node+1, minus(a.requested, heard), minus(heard, a.requested)))
		}
	}
	return problems
}

func minus(all, without map[string]bool) []string {
	rest := maps.Clone(all)
	for name := range without {
		delete(rest, name)
	}
	return slices.Sorted(maps.Keys(rest))
}

// checkSentOncePerLink checks that no node relays a source to another node twice, or back to its origin.
func checkSentOncePerLink(t *testing.T, cluster *load.Cluster) {
	t.Helper()
	for _, n := range cluster.Nodes {
		var list struct {
			Rooms []struct {
				Participants []any `json:"participants"`
				Sources      []struct {
					Name      string   `json:"name"`
					Node      string   `json:"node"`
					RelayedTo []string `json:"relayed_to"`
				} `json:"sources"`
			} `json:"rooms"`
		}
		if err := json.Unmarshal(get(t, n, "/api/v1/rooms"), &list); err != nil {
			t.Fatal(err)
		}
		if len(list.Rooms) != 1 || len(list.Rooms[0].Participants) != crowdSize || len(list.Rooms[0].Sources) != 2*beaconCount {
			t.Errorf("%s: %d rooms; want one with %d participants and %d sources", n.Admin, len(list.Rooms), crowdSize, 2*beaconCount)
			continue
		}
		for _, s := range list.Rooms[0].Sources {
			to := slices.Sorted(slices.Values(s.RelayedTo))
			if len(slices.Compact(slices.Clone(to))) != len(to) || slices.Contains(to, s.Node) {
				t.Errorf("%s relays %s of %s to %v", n.Admin, s.Name, s.Node, to)
			}
		}
	}
}

// each calls f for every attendee, 16 at a time, and returns the errors.
func each(all []*attendee, f func(*attendee) error) (errs []error) {
	var mu sync.Mutex
	var working sync.WaitGroup
	slots := make(chan struct{}, 16)
	for _, a := range all {
		slots <- struct{}{}
		working.Go(func() {
			defer func() { <-slots }()
			if err := f(a); err != nil {
				mu.Lock()
				errs = append(errs, err)
				mu.Unlock()
			}
		})
	}
	working.Wait()
	return errs
}
