package history

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// node keeps strings, and its filter is a prefix.
type node struct {
	Service[string, string]
	http.ServeMux
	member member.Member
	store  *seglog.Log
	all    *[]*node
	off    bool
	policy *binding.Policy
	// fault replaces the node's response.
	fault func(*http.Request) error
}

func inCluster(t *testing.T, size int, test func(*testing.T, []*node)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var all []*node
		for i := range size {
			log := slog.New(slog.DiscardHandler)
			n := &node{all: &all, member: member.Member{Name: identity.Name(rune('a' + i)), State: member.Alive}}
			n.store = seglog.Open(seglog.Config{Dir: t.TempDir(), Log: log})
			defer n.store.Close()
			n.store.SetLimits(seglog.Limits{Retention: time.Hour})
			n.Service = Service[string, string]{
				Path: "/v1/test", Self: n.member.Name, Cluster: n, Store: n.store, Log: log, Keeps: func() bool { return !n.off },
				Match: func(prefix string) func([]string) bool {
					return func(keys []string) bool { return strings.HasPrefix(keys[1], prefix) }
				},
			}
			n.Serve()
			all = append(all, n)
		}
		test(t, all)
	})
}

func (n *node) Policy() *binding.Policy { return n.policy }

func (n *node) Members() (members []member.Member) {
	for _, other := range *n.all {
		m := other.member
		m.Self = other == n
		members = append(members, m)
	}
	return members
}

func (n *node) Do(peer member.Member, r *http.Request) (*http.Response, error) {
	to := (*n.all)[peer.Name[0]-'a']
	if to.fault != nil {
		if err := to.fault(r); err != nil {
			return nil, err
		}
	}
	w := httptest.NewRecorder()
	to.ServeHTTP(w, r)
	return w.Result(), nil
}

func (n *node) put(room, value string) {
	n.store.Append(seglog.Record{Time: time.Now(), Keys: []string{room, value}, Value: value})
}

func TestPagesOfTenNodesHaveEveryRecordOnce(t *testing.T) {
	inCluster(t, 10, func(t *testing.T, nodes []*node) {
		var want []string
		for second := range 3 {
			for _, n := range nodes[second:] {
				for i := range 3 { // all at one time
					want = append(want, fmt.Sprint("x", second, n.Self, i))
					n.put("room", want[len(want)-1])
					n.put("room", "another value")
					n.put("another room", "x")
				}
			}
			time.Sleep(time.Second)
		}
		slices.Reverse(want)
		for _, limit := range []int{2, 7, len(want)} {
			var got []string
			for page, q := 0, (Query{Rooms: []string{"room"}, Limit: limit}); ; page++ {
				records, coverage := nodes[page%len(nodes)].Search(t.Context(), q, "x")
				if got = append(got, records...); len(records) > limit || !coverage.Complete || (coverage.Next != "") != (len(got) < len(want)) {
					t.Fatalf("limit %d, page %d: %q, %+v", limit, page, records, coverage)
				}
				if q.Before.parse(coverage.Next) != nil {
					break
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("limit %d: got %q, want %q", limit, got, want)
			}
		}
	})
}

func TestEveryGapIsNamed(t *testing.T) {
	inCluster(t, 10, func(t *testing.T, nodes []*node) {
		for _, n := range nodes {
			n.put("", string(n.Self))
		}
		nodes[1].off = true
		nodes[2].member.State, nodes[3].member.State = member.Dead, member.Left
		nodes[4].fault = func(*http.Request) error { return rpc.ErrNotServed }
		nodes[5].fault = func(r *http.Request) error { r.URL.Path = "/unknown"; return nil }
		nodes[6].fault = func(*http.Request) error { return errors.New("refused") }
		nodes[7].fault = func(r *http.Request) error { <-r.Context().Done(); return r.Context().Err() }
		nodes[8].put("", strings.Repeat("x", seglog.MaxRecord))
		nodes[9].fault = func(r *http.Request) error {
			if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "board") {
				t.Errorf("the request names the room: %s", body)
			}
			return nil // with no body left
		}
		synctest.Wait()
		start := time.Now()
		records, coverage := nodes[0].Search(t.Context(), Query{Rooms: []string{"", "board"}}, "")
		var statuses []string
		for _, n := range coverage.Nodes {
			statuses = append(statuses, n.Status)
		}
		const want = "[i b a] [ok off dead left unsupported unsupported failed failed partial failed]"
		if got := fmt.Sprint(records, statuses); got != want || coverage.Complete || time.Since(start) > Timeout || !coverage.Nodes[0].Oldest.Equal(start) {
			t.Errorf("after %v: got %s, want %s: %+v", time.Since(start), got, want, coverage)
		}
		if _, coverage = nodes[8].Search(t.Context(), Query{From: time.Now()}, ""); coverage.Nodes[8].Status != OK {
			t.Errorf("a drop before the period counts: %+v", coverage.Nodes[8])
		}
	})
}

func TestParseQuery(t *testing.T) {
	for text, want := range map[string]string{
		"room=Team/Demo&at=2026-03-04T11:00:00+01:00&user=x": "[[team]demo@conference.example.org] 09:55 10:05 0",
		"from=2026-03-04T10:00:00Z&limit=5&before=1.2.a":     "[] 10:00 00:00 5",
		"at=10:00":                          "at: want a time",
		"to=0001-01-01T00:00:00Z":           "to: want a time",
		"room=":                             "room: want one value",
		"user=+":                            "user: want one value",
		"room=a&room=b":                     "room: want one value",
		"room=a/b/c":                        "room: want a name",
		"rooom=a":                           `unknown parameter "rooom"`,
		"limit=1001":                        "limit: want a number",
		"before=yesterday":                  "before: want",
		"user=" + strings.Repeat("x", 2000): "user: want one value",
		"at=2026-03-04T10:00:00Z&to=2026-03-04T10:00:00Z":   "cannot be combined",
		"from=2026-03-04T10:00:00Z&to=2026-03-04T09:00:00Z": "earlier than from",
	} {
		values, _ := url.ParseQuery(text)
		q, err := ParseQuery(roomname.Finder{Domain: "example.org"}, values, "user")
		got := fmt.Sprint(q.Rooms, " ", q.From.Format("15:04 "), q.To.Format("15:04 "), q.Limit)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%.60s: got %q, want %q", text, got, want)
		}
	}
}

func TestBoundsOfAQuery(t *testing.T) {
	const from = "from=2026-03-04T10:00:00Z"
	for _, c := range []struct{ valid, invalid string }{
		{"limit=1", "limit=0"},
		{"limit=1000", "limit=1001"},
		{"to=1970-01-01T00:00:00Z", "to=1969-12-31T23:59:59Z"},
		{"to=9000-12-31T23:59:59Z", "to=9001-01-01T00:00:00Z"},
		{"user=" + strings.Repeat("x", 1024), "user=" + strings.Repeat("x", 1025)},
		{from + "&to=2026-03-04T10:00:00Z", from + "&at=2026-03-04T10:00:00Z"},
	} {
		for text, want := range map[string]bool{c.valid: true, c.invalid: false} {
			values, _ := url.ParseQuery(text)
			if _, err := ParseQuery(roomname.Finder{Domain: "example.org"}, values, "user"); (err == nil) != want {
				t.Errorf("%.60s: got %v, want valid: %t", text, err, want)
			}
		}
	}
}
