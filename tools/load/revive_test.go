//go:build load

package load_test

import (
	"context"
	"maps"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// A node of the last release continues from today's standby records, and today's node from its records. The client
// learns once of a departure and of a join that happened after the crash.
func TestCrashAcrossReleases(t *testing.T) {
	t.Run("the release takes over", func(t *testing.T) { crashAndResume(t, binary(t), released) })
	t.Run("the release crashes", func(t *testing.T) { crashAndResume(t, released, binary(t)) })
}

func crashAndResume(t *testing.T, holderBinary, standbyBinary string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cluster, err := load.StartCluster(ctx, holderBinary, 1)
	check(err)
	defer func() { check(cluster.Stop()) }()
	holder := cluster.Nodes[0]
	standby, err := cluster.Add(ctx, standbyBinary)
	check(err)
	enter := func(at *load.Node, onStanza func([]byte, *stanza.Element)) *participant.Participant {
		p, err := participant.Join(ctx, participant.Config{URL: at.URL, Domain: at.Domain, Room: "crash", OnStanza: onStanza})
		check(err)
		t.Cleanup(p.Abort)
		return p
	}

	var mu sync.Mutex
	departures := make(map[string]int)
	survivor := enter(holder, func(_ []byte, st *stanza.Element) {
		if _, nick, _ := strings.Cut(st.Attr("from"), "/"); st.Local == "presence" && st.Attr("type") == "unavailable" {
			mu.Lock()
			defer mu.Unlock()
			departures[nick]++
		}
	})
	neighbour, stayer := enter(holder, nil), enter(standby, nil)
	check(survivor.AwaitMedia(ctx))
	pause(t, 2*time.Second) // the standby has a full record, so the next join reaches it as a delta
	leaver := enter(standby, nil)
	pause(t, 3*time.Second)

	check(syscall.Kill(holder.PID, syscall.SIGKILL))
	leaver.Leave()
	joiner := enter(standby, nil)
	check(survivor.Follow(ctx, standby.URL))
	check(neighbour.Follow(ctx, standby.URL))
	check(survivor.Await(ctx, "the present occupants", func(s participant.State) bool {
		listed := func(p *participant.Participant) bool { _, ok := s.Occupants[p.Endpoint()]; return ok }
		return listed(survivor) && listed(neighbour) && listed(stayer) && listed(joiner) && !listed(leaver)
	}))
	pause(t, 2*time.Second) // for a departure that is announced twice
	mu.Lock()
	defer mu.Unlock()
	if want := map[string]int{leaver.Endpoint(): 1}; !maps.Equal(departures, want) {
		t.Errorf("departures by occupant: %v, want %v", departures, want)
	}
}
