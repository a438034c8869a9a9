package preview

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestAResultNamesAtMostThree(t *testing.T) {
	for count, want := range map[int]string{
		0: `<glance/>`,
		5: `<glance count="5"><name>a</name><name>b</name><name>c</name></glance>`,
	} {
		text := Answer{count, []string{"a", "b", "c", "d"}}.Element().Bytes()
		if got := strings.ReplaceAll(string(text), ` xmlns="urn:atoll:glance"`, ""); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestOnlyEqualQueriesShareAnAnswerForASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lookups, got atomic.Int32
		d := NewService(nil, func(context.Context, Query) Answer { return Answer{Count: int(lookups.Add(1))} })
		for i, c := range []struct {
			after time.Duration
			key   string
			want  int32
		}{{0, "", 1}, {0, "key", 2}, {999 * time.Millisecond, "", 1}, {time.Millisecond, "", 3}} {
			time.Sleep(c.after)
			synctest.Wait()
			d.Ask(network(1), Query{Room: "a", HostKey: c.key}, func(a Answer) { got.Store(int32(a.Count)) })
			synctest.Wait()
			if got.Load() != c.want {
				t.Errorf("query %d: got the answer of lookup %d, want %d", i, got.Load(), c.want)
			}
		}
	})
}

func TestAQueryWaitsForTheLookupInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := NewService(nil, func(context.Context, Query) Answer {
			time.Sleep(time.Second)
			return Answer{Count: 7}
		})
		counts := make(chan int, 1)
		d.Ask(network(1), Query{}, func(Answer) {})
		d.Ask(network(2), Query{}, func(a Answer) { counts <- a.Count })
		if got := <-counts; got != 7 {
			t.Errorf("got the count %d, want 7", got)
		}
	})
}

func TestDeskRates(t *testing.T) {
	for name, c := range map[string]struct {
		networks, rooms int
		hangs           bool
		want            []int // accepted at first, after 1.999 s and after 2 s
	}{
		"one address":     {1, 1, false, []int{60, 19, 1}},
		"many rooms":      {100, 300, false, []int{60, 59, 1}},
		"hanging lookups": {100, 300, true, []int{8, 0, 8}},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := NewService(nil, func(ctx context.Context, _ Query) Answer {
				if c.hangs {
					<-ctx.Done()
				}
				return Answer{}
			})
			got := make([]int, 3)
			for round, pause := range []time.Duration{1999 * time.Millisecond, time.Millisecond, time.Minute} {
				for i := range 100 {
					synctest.Wait()
					if d.Ask(network(i%c.networks), Query{Room: strconv.Itoa((100*round + i) % c.rooms)}, func(Answer) {}) {
						got[round]++
					}
				}
				time.Sleep(pause)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: got %v accepted, want %v", name, got, c.want)
			}
		})
	}
}

// faultyCluster may answer in place of all nodes.
type faultyCluster struct {
	*fakeCluster
	answer func(context.Context) ([]byte, error)
}

func (c faultyCluster) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(c.respond).Do(peer, req)
}

func (c faultyCluster) respond(ctx context.Context, peer member.Member, request []byte) ([]byte, error) {
	response, err := c.fakeCluster.respond(ctx, peer, request)
	if c.answer != nil {
		return c.answer(ctx)
	}
	return response, err
}

func TestFinderSkipsWhoCannotAnswer(t *testing.T) {
	n := directory.Rank("room", []identity.Name{"a", "b", "c", "d", "e", "f", "g", "h"})
	hang := func(ctx context.Context) ([]byte, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	for name, c := range map[string]struct {
		cluster       faultyCluster
		self          identity.Name
		listed, asked []identity.Name
	}{
		"unreadable answers": {faultyCluster{answer: func(context.Context) ([]byte, error) { return []byte("?"), nil }}, n[7], nil, n[:3]},
		"hanging servers":    {faultyCluster{answer: hang}, n[7], nil, n[:2]},
		"former holders":     {faultyCluster{}, n[0], append([]identity.Name{"dead", n[0], n[3]}, n[3:]...), n[3:7]},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.cluster.fakeCluster = &fakeCluster{names: n}
			f := c.cluster.finder(c.self)
			f.Cluster, f.Holders = c.cluster, func(string) []identity.Name { return c.listed }
			ctx, cancel := context.WithTimeout(t.Context(), Timeout)
			defer cancel()
			f.Find(ctx, Query{Room: "room"})
			if !slices.Equal(c.cluster.asked, c.asked) {
				t.Errorf("%s: asked %v, want %v", name, c.cluster.asked, c.asked)
			}
		})
	}
}

func TestAHolderOutsideTheRegionsIsNotAsked(t *testing.T) {
	registry := binding.NewRegistry("eu", "eu", binding.Rules{{Pattern: binding.Pattern("", "board"), Regions: []string{"eu"}}})
	c := &fakeCluster{names: []identity.Name{"eu", "us"}, holders: []identity.Name{"us"}, policy: registry.Policy()}
	c.finder("eu").Find(t.Context(), Query{Room: "board@conference.x"})
	if len(c.asked) > 0 {
		t.Errorf("asked %v, want nobody", c.asked)
	}
}

func TestAPeersRequestIsCheckedAndBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := Finder{Cluster: &fakeCluster{}, Local: func(ctx context.Context, _ Query) (Answer, bool) {
			<-ctx.Done()
			return Answer{}, true
		}}
		for request, want := range map[string]time.Duration{
			`{}`: 0, `{"glance":{"room":"a","seat":1}}`: 0, `{"glance":{"room":"a"}}`: 1200 * time.Millisecond,
		} {
			began := time.Now()
			_, ok := testrpc.Post(t.Context(), f.Serve, "a", []byte(request))
			if ok != (want > 0) || time.Since(began) != want {
				t.Errorf("%s: got %v after %v, want %v after %v", request, ok, time.Since(began), want > 0, want)
			}
		}
	})
}
