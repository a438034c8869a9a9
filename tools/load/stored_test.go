//go:build load

package load_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const (
	apiKey          = "a-key-of-the-operator-that-is-long-enough"
	storedRoomsPath = "/api/v1/stored-rooms"
	// annsRooms fill the first page of her list.
	annsRooms = 50
)

// roomsCluster is one node with token login and an API key, and the token of the user ann.
type roomsCluster struct {
	*load.Cluster
	t     *testing.T
	token string
}

func startRoomsCluster(t *testing.T, flags ...string) *roomsCluster {
	t.Helper()
	c, err := load.StartCluster(t.Context(), binary(t), 1, flags...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Stop() }) // a test may have killed a node
	return &roomsCluster{Cluster: c, t: t}
}

func startWithRooms(t *testing.T, n int) *roomsCluster {
	t.Helper()
	secret := strings.Repeat("s", 32)
	login := fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}}`, testfile.Temp(t, "secret", secret))
	c := startRoomsCluster(t, "--login", login, "--api-keys", apiKey)
	c.token = testtoken.Sign(t, testtoken.HS256(secret), map[string]any{"iss": "app", "room": "*", "context": map[string]any{"user": map[string]any{"id": "ann"}}})
	var next atomic.Int64
	var workers sync.WaitGroup
	for range 2 {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && !t.Failed(); i = int(next.Add(1)) - 1 {
				body := fmt.Sprintf(`{"title":"Mathematics, class %d","owner":"token:app:teacher%d"}`, i, i/10)
				if i < annsRooms {
					body = fmt.Sprintf(`{"name":"class-%d","title":"Mathematics, class %d","owner":"token:app:ann"}`, i, i)
				}
				if status, text := c.request(c.Nodes[0], http.MethodPost, storedRoomsPath, apiKey, body); status != http.StatusCreated {
					t.Errorf("room %d: %d %s", i, status, text)
				}
			}
		})
	}
	if workers.Wait(); t.Failed() {
		t.FailNow()
	}
	return c
}

func (c *roomsCluster) request(node *load.Node, method, path, bearer, body string) (int, string) {
	r, _ := http.NewRequestWithContext(c.t.Context(), method, node.Site+path, strings.NewReader(body)) // the URL is ours
	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	text, _ := io.ReadAll(response.Body) // a short one fails the caller's check
	return response.StatusCode, string(text)
}

func (c *roomsCluster) listFirstPage(int) {
	if status, text := c.request(c.Nodes[0], http.MethodGet, storedRoomsPath, c.token, ""); strings.Count(text, `"id"`) != annsRooms {
		c.t.Fatalf("%d %.200s", status, text)
	}
}

func (c *roomsCluster) join(i int) {
	node := c.Nodes[0]
	p, err := participant.Join(c.t.Context(), participant.Config{
		URL: node.URL + "&token=" + c.token, Domain: node.Domain, Room: fmt.Sprint("class-", i%annsRooms), SignallingOnly: true,
	})
	if err != nil {
		c.t.Fatal(err)
	}
	p.Leave()
}

// cost returns the node's CPU time per call of work.
func (c *roomsCluster) cost(calls int, work func(*roomsCluster, int)) time.Duration {
	before, err := load.CPU(c.Nodes[0].PID)
	for i := range calls {
		work(c, i)
	}
	after, err2 := load.CPU(c.Nodes[0].PID)
	if err != nil || err2 != nil {
		c.t.Fatal(err, err2)
	}
	return (after - before) / time.Duration(calls)
}

func TestManyStoredRooms(t *testing.T) {
	const many, rounds, calls = 100_000, 9, 500
	small, large := startWithRooms(t, 100), startWithRooms(t, many)
	wantMemory := func(when string, node *load.Node) {
		pause(t, 35*time.Second) // for the node to return its garbage
		base, _ := load.Own(small.Nodes[0].PID)
		own, err := load.Own(node.PID)
		t.Logf("%s: %.1f MB, against %.1f MB with 100 rooms", when, float64(own)/1e6, float64(base)/1e6)
		if err != nil || own-base > 60e6 {
			t.Errorf("want at most 60 MB more: %v", err)
		}
	}
	wantMemory("the node that has stored them", large.Nodes[0])

	for name, work := range map[string]func(*roomsCluster, int){"a join": (*roomsCluster).join, "the first page": (*roomsCluster).listFirstPage} {
		var ratios []float64
		var sums [2]time.Duration
		for range rounds {
			a, b := small.cost(calls, work), large.cost(calls, work)
			ratios, sums = append(ratios, float64(b)/float64(a)), [2]time.Duration{sums[0] + a, sums[1] + b}
		}
		ratio := float64(sums[1]) / float64(sums[0])
		t.Logf("%s: %v with 100 rooms and %v with %d; ratio %.2f, from %.2f to %.2f", name, sums[0]/rounds, sums[1]/rounds, many, ratio, slices.Min(ratios), slices.Max(ratios))
		if ratio > 1.2 {
			t.Errorf("%s: want a ratio of at most 1.2", name)
		}
	}
	wantMemory("after that work", large.Nodes[0])

	start := time.Now()
	fresh, err := large.Add(t.Context(), binary(t))
	if err != nil {
		t.Fatal(err)
	}
	for have := 0.0; have != many; pause(t, 200*time.Millisecond) {
		exposition, _ := fresh.Get(t.Context(), "/metrics")
		if have, _ = load.Metric(exposition, "atoll_stored_rooms"); time.Since(start) > 30*time.Second {
			t.Fatalf("a new node has %.0f rooms after 30 s", have)
		}
	}
	t.Logf("a new node has all rooms after %v", time.Since(start).Round(100*time.Millisecond))
	wantMemory("the new node", fresh)
}
