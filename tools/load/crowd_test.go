//go:build load

package load_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// All participants join one room at once, each with a presence of 15 KB, and must then see everybody. With
// ATOLL_CROWD=500 the presences add up to 3.8 GB, which this process has to read too.
func TestLargePresencesShutNobodyOut(t *testing.T) {
	count := 60
	if s := os.Getenv("ATOLL_CROWD"); s != "" {
		var err error
		if count, err = strconv.Atoi(s); err != nil {
			t.Fatal(err)
		}
	}
	node := startTestNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	large := "vp8," + strings.Repeat("x", 15<<10)
	started := time.Now()
	all, failed := make([]*participant.Participant, count), make([]error, count)
	var joining sync.WaitGroup
	for i := range count {
		joining.Go(func() {
			all[i], failed[i] = participant.Join(ctx, participant.Config{
				URL: node.URL, Domain: node.Domain, Room: "crowd", Name: fmt.Sprint(i), Codecs: large, SignallingOnly: true,
			})
		})
	}
	joining.Wait()
	joined := 0
	for i, err := range failed {
		if err != nil {
			t.Errorf("%d: %v", i, err)
			continue
		}
		joined++
	}
	t.Logf("%d of %d are in the room after %v", joined, count, time.Since(started).Round(time.Millisecond))
	for i, p := range all {
		if p == nil {
			continue
		}
		if err := p.Await(ctx, "everybody", func(s participant.State) bool { return len(s.Occupants) == joined+1 }); err != nil { // and the focus
			t.Errorf("%d: %v", i, err)
		}
	}
	t.Logf("they see everybody after %v", time.Since(started).Round(time.Millisecond))
	for _, p := range all {
		if p != nil {
			p.Abort()
		}
	}
}
