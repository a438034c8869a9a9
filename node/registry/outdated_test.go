package registry

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

func TestOutdatedCountsAllThatHaveNotLeft(t *testing.T) {
	old := member.Meta{Newest: wire.StoredRoomsVersion - 1}
	got := Outdated([]member.Member{
		{Name: "standalone", Self: true},
		{Name: "current", Meta: member.Meta{Newest: wire.StoredRoomsVersion}},
		{Name: "alive", Meta: old},
		{Name: "dead", State: member.Dead, Meta: old},
		{Name: "left", State: member.Left, Meta: old},
	})
	if !slices.Equal(got, []string{"alive", "dead"}) {
		t.Errorf("got %q", got)
	}
}

func TestOutdatedNodeIsWarnedOfOnceWhileRoomsAreStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := open(t, true), time.Now()
		var log strings.Builder
		g.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
		a, b := member.Member{Name: "a"}, member.Member{Name: "b"}
		bySecond := map[float64][]member.Member{2: {b}, 4: {a}, 6: {a}, 8: {a, b}, 10: {b}, 12: {a}}
		go g.WarnOfOutdated(t.Context(), func() []member.Member { return bySecond[time.Since(start).Seconds()] })
		advance(3 * time.Second)
		create(t, g, time.Now(), stored.Settings{Name: "a"})
		advance(10 * time.Second)
		var got []string
		for line := range strings.Lines(log.String()) {
			_, nodes, _ := strings.Cut(line, "nodes=")
			got = append(got, strings.Trim(nodes, "\"\n"))
		}
		equal(t, "warnings", got, []string{"[a]", "[a b]", "[a]"})
	})
}
