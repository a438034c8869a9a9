package history

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

type fakeStore struct {
	page  seglog.Page
	stats seglog.Stats
	err   error
	asked seglog.Query
}

func (s *fakeStore) Stats() seglog.Stats { return s.stats }

func (s *fakeStore) Search(_ context.Context, q seglog.Query) (seglog.Page, error) {
	s.asked = q
	return s.page, s.err
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestBoundRecordsStayInTheirRegion(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, nodes []*node) {
		keeper, outside := nodes[0], nodes[1]
		bindings := binding.NewRegistry(keeper.Self, "us", binding.Rules{{Pattern: binding.Pattern("", "*"), Regions: []string{"eu"}}})
		bindings.SetPeers(map[identity.Name]binding.Peer{"inside": {Region: "eu", Member: true}})
		keeper.policy = bindings.Policy()
		keeper.put("board", "secret")
		keeper.put("board", "secret")
		keeper.put("", "roomless")
		keeper.store.Append(seglog.Record{Time: time.Now(), Value: "keyless"})
		synctest.Wait()
		for name, c := range map[string]struct {
			asker        *node
			rooms        []string
			filter, want string
			withheld     bool
		}{
			"own records":         {keeper, nil, "", "roomless secret secret", false},
			"outside":             {outside, nil, "", "roomless", true},
			"whatever the filter": {outside, []string{"board"}, "no match", "", true},
			"another room":        {outside, []string{"other"}, "", "", false},
		} {
			records, coverage := c.asker.Search(t.Context(), Query{Rooms: c.rooms}, c.filter)
			equal(t, name, []any{strings.Join(records, " "), coverage.Nodes[0].Withheld, coverage.Complete}, []any{c.want, c.withheld, !c.withheld})
		}
		equal(t, "records for a peer inside", len(keeper.answer(t.Context(), "inside", request[string]{Limit: 9}).Records), 3)
	})
}

func TestStatusSaysWhetherRecordsMayBeMissing(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, nodes []*node) {
		dropped := func(ago time.Duration) seglog.Stats {
			return seglog.Stats{Limits: seglog.Limits{Retention: time.Hour}, Dropped: 1, LastDrop: time.Now().Add(-ago)}
		}
		for name, c := range map[string]struct {
			store fakeStore
			want  string
		}{
			"unreadable":   {fakeStore{err: io.EOF}, Failed},
			"damaged":      {fakeStore{page: seglog.Page{Damaged: true}}, Partial},
			"undecodable":  {fakeStore{page: seglog.Page{Records: []seglog.Found{{Value: []byte("7")}}, More: true}}, Partial},
			"unsaved":      {fakeStore{stats: seglog.Stats{Waiting: 1}}, Partial},
			"recent drop":  {fakeStore{stats: dropped(time.Hour - 1)}, Partial},
			"expired drop": {fakeStore{stats: dropped(time.Hour)}, OK},
		} {
			nodes[0].Store = &c.store
			records, coverage := nodes[0].Search(t.Context(), Query{}, "")
			equal(t, name, records, []string{})
			equal(t, name, coverage, Coverage{Complete: c.want == OK, Nodes: []NodeAnswer{{Name: "a", Status: c.want}}})
		}
	})
}

func TestStoreGetsThePeriodAndABoundedLimit(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, nodes []*node) {
		store, from, to := new(fakeStore), time.Unix(1, 0), time.Unix(2, 0)
		nodes[1].Store = store
		for limit, want := range map[int]int{-1: 1, 0: 100, 7: 7, 1001: 1000} {
			nodes[0].Search(t.Context(), Query{From: from, To: to, Limit: limit}, "")
			store.asked.Match = nil
			equal(t, "query", store.asked, seglog.Query{From: from, To: to, Limit: want})
		}
		for limit, want := range map[int]int{0: 1, 1001: 1000} {
			nodes[1].answer(t.Context(), "a", request[string]{Limit: limit})
			equal(t, "limit of a peer", store.asked.Limit, want)
		}
	})
}

func TestDecodeGetsTheFilter(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, nodes []*node) {
		nodes[0].Store = &fakeStore{page: seglog.Page{Records: []seglog.Found{{Value: []byte("7")}}}}
		nodes[0].Decode = func(filter string, text []byte, record *string) error {
			*record = filter + string(text)
			return nil
		}
		records, _ := nodes[0].Search(t.Context(), Query{}, "x")
		equal(t, "records", records, []string{"x7"})
	})
}

func TestSilentNodeIsGivenFourSeconds(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, nodes []*node) {
		nodes[0].member.Name = "z"
		nodes[1].fault = func(r *http.Request) error {
			<-r.Context().Done()
			return r.Context().Err()
		}
		start := time.Now()
		_, coverage := nodes[0].Search(t.Context(), Query{}, "")
		equal(t, "duration", time.Since(start), 4*time.Second)
		equal(t, "coverage", coverage, Coverage{Nodes: []NodeAnswer{{Name: "b", Status: Failed}, {Name: "c", Status: OK}, {Name: "z", Status: OK}}})
	})
}
