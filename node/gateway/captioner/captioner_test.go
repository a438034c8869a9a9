package captioner

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

const (
	roomJID = "r@conference.x"
	postURL = "/closedcaption?id=r&signature=key&seq=1"
)

// nodes begins with the room's three directory servers, and ends with the node that the captioner reaches.
var nodes = directory.Rank(roomJID, []identity.Name{"a", "b", "c", "d", "e", "f"})

// node is what one node knows of the room, and how it fails.
type node struct {
	answer  Result
	holders []identity.Name
	hangs   bool
	raw     []byte // replaces its response
	post    string // the last
}

func sequencer(i int) node {
	return node{answer: Result{Holds: true, Decided: true, Sequencer: nodes[i], Seq: 7}}
}

func (n *node) Post(_ context.Context, room, key string, p *typed.Post) Result {
	n.post = fmt.Sprintf("%s %.3s %v", room, key, p)
	return n.answer
}

type cluster struct {
	nodes  [6]node
	policy *binding.Policy
	asked  string // the indices of the peers
}

func (c *cluster) Policy() *binding.Policy { return c.policy }

func (c *cluster) Alive() (all []member.Member) {
	for _, name := range nodes {
		all = append(all, member.Member{Name: name})
	}
	return all
}

func (c *cluster) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(c.respond).Do(peer, req)
}

func (c *cluster) respond(ctx context.Context, peer member.Member, request []byte) ([]byte, error) {
	i := slices.Index(nodes, peer.Name)
	c.asked += fmt.Sprint(i)
	switch n := c.nodes[i]; {
	case n.hangs:
		<-ctx.Done()
		return nil, ctx.Err()
	case n.raw != nil:
		return n.raw, nil
	}
	if response, ok := testrpc.Post(ctx, c.service(i).Serve, nodes[5], request); ok {
		return response, nil
	}
	return nil, io.EOF
}

func (c *cluster) service(i int) *Service {
	return &Service{Self: nodes[i], Domain: "x", Rooms: &c.nodes[i], Cluster: c, Holders: func(string) []identity.Name { return c.nodes[i].holders }}
}

func send(s *Service, method, url string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, url, strings.NewReader("hi"))
	if strings.HasPrefix(url, "/acme/") {
		r.SetPathValue("tenant", "acme")
	}
	s.ServeHTTP(w, r)
	return w
}

func check(t *testing.T, what string, got, want any) {
	t.Helper()
	if !cmp.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func TestOnlyWellFormedPostsReachTheRoom(t *testing.T) {
	const withoutKey = "/closedcaption?id=r&seq=1&signature="
	for _, c := range []struct {
		url    string
		status int
		post   string
	}{
		{postURL + "&lang=fr&seq=2&lang=de_DE", 200, roomJID + " key &{2 de-DE hi}"},
		{postURL + "&lang=jp-JP", 200, roomJID + " key &{1 ja-JP hi}"},
		{"/acme" + postURL, 200, "[acme]" + roomJID + " key &{1  hi}"},
		{"/acme/closedcaption?id=other/r&signature=key&seq=1", 200, "[other]" + roomJID + " key &{1  hi}"},
		{withoutKey + strings.Repeat("k", 256), 200, roomJID + " kkk &{1  hi}"},
		{withoutKey + strings.Repeat("k", 257), 403, ""},
		{withoutKey, 403, ""},
		{"/closedcaption?signature=key&seq=1", 403, ""},
		{postURL + "&seq=-1", 400, ""},
		{postURL + "&lang=German", 400, ""},
	} {
		peers := &cluster{nodes: [6]node{5: sequencer(5)}}
		status := send(peers.service(5), "POST", c.url).Code
		check(t, c.url, []any{status, peers.nodes[5].post}, []any{c.status, c.post})
	}
}

func TestResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			method, url         string
			refusal             typed.Refusal
			status              int
			header, value, body string
		}{
			{"POST", postURL, "", 200, "Cache-Control", "no-store", "2000-01-01T00:00:00.000"},
			{"GET", "/closedcaption/seq/?id=r&signature=key", "", 200, "Access-Control-Allow-Origin", "*", "7"},
			{"OPTIONS", postURL, "", 204, "Access-Control-Allow-Headers", "Content-Type", ""},
			{"GET", postURL, "", 405, "Allow", "POST, OPTIONS", "want POST"},
			{"POST", postURL, typed.WrongKey, 403, "Retry-After", "", wrongKey.reason},
			{"POST", postURL, typed.TooLong, 413, "Retry-After", "", "want at most 1000 characters in a post"},
			{"POST", postURL, typed.TooFast, 429, "Retry-After", "1", "want at most 20 posts a second"},
			{"POST", postURL, "of a later release", 503, "Retry-After", "1", unavailable.reason},
		} {
			peers := &cluster{nodes: [6]node{sequencer(0)}}
			peers.nodes[0].answer.Refusal = c.refusal
			s := peers.service(5)
			w := send(s, c.method, c.url)
			got := []any{w.Code, w.Header().Get(c.header), strings.TrimSpace(w.Body.String()), w.Header().Get("Content-Type")}
			check(t, "response", got, []any{c.status, c.value, c.body, "text/plain; charset=utf-8"})
			check(t, "remembered", len(s.sequencers) > 0, c.status == 200)
		}
	})
}

func TestCompressedAndIncompleteBodiesAreRefused(t *testing.T) {
	for coding, want := range map[string]int{"gzip": 415, "identity": 400} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, postURL, iotest.ErrReader(io.ErrUnexpectedEOF))
		r.Header.Set("Content-Encoding", coding)
		new(cluster).service(5).ServeHTTP(w, r)
		check(t, coding, w.Code, want)
	}
}

func TestTheSearchFollowsHintsForSixSeconds(t *testing.T) {
	holder, hanging := node{answer: Result{Holds: true, Sequencer: nodes[4]}}, node{hangs: true}
	for name, c := range map[string]struct {
		nodes  [6]node
		status int
		asked  string
		took   time.Duration
	}{
		"alone":                {[6]node{5: sequencer(5)}, 200, "", 0},
		"held here":            {[6]node{4: sequencer(4), 5: holder}, 200, "4", 0},
		"held elsewhere":       {[6]node{0: {holders: nodes[3:4]}, 3: holder, 4: sequencer(4)}, 200, "034", 0},
		"no meeting":           {[6]node{1: {holders: nodes[:2]}}, 403, "012", 0},
		"a server is starting": {[6]node{1: {raw: []byte{}}}, 403, "012", 0},
		"a server hangs":       {[6]node{hanging, sequencer(1)}, 200, "01", 2 * time.Second},
		"two servers hang":     {[6]node{hanging, hanging}, 503, "0120", 6 * time.Second},
		"an unreadable answer": {[6]node{{raw: []byte("?")}}, 503, strings.Repeat("012", 24), 6 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			peers, began := &cluster{nodes: c.nodes}, time.Now()
			status := send(peers.service(5), "POST", postURL).Code
			asked := peers.asked[:min(len(peers.asked), 72)] // a 25th round ties with the timeout
			check(t, name, []any{status, asked, time.Since(began), len(peers.asked) <= 75}, []any{c.status, c.asked, c.took, true})
		})
	}
}

func TestTheSequencerIsRememberedUntilItFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peers := &cluster{nodes: [6]node{2: sequencer(2)}}
		s := peers.service(5)
		send(s, "POST", postURL)
		s.forget(roomJID, nodes[0])
		send(s, "POST", postURL)
		check(t, "asked", peers.asked, "0122")
		peers.nodes[2].hangs = true
		send(s, "POST", postURL)
		for i := range 1025 {
			if len(s.sequencers) != i {
				t.Fatalf("got %d remembered rooms, want %d", len(s.sequencers), i)
			}
			s.remember(fmt.Sprint(i), "a")
		}
		check(t, "rooms beyond the limit", len(s.sequencers), 1)
	})
}

func TestPostsStayInsideTheRoomsRegions(t *testing.T) {
	rules := binding.Rules{{Pattern: binding.Pattern("", "r"), Regions: []string{"eu"}}}
	registry := binding.NewRegistry(nodes[5], "eu", rules)
	registry.SetPeers(map[identity.Name]binding.Peer{
		nodes[0]: {Region: "us", Digest: rules.Digest(), Member: true}, nodes[4]: {Region: "eu", Digest: rules.Digest(), Member: true},
	})
	peers := &cluster{policy: registry.Policy(), nodes: [6]node{4: sequencer(4), 5: {holders: nodes[:1]}}}
	outside := peers.service(0)
	for origin, want := range map[string][]any{"https://eu.example": {307, "https://eu.example" + postURL}, "": {503, ""}} {
		outside.Place = func(*http.Request, string) (string, bool) { return origin, false }
		w := send(outside, "POST", postURL)
		check(t, "outside", []any{w.Code, w.Header().Get("Location")}, want)
	}
	claiming := func(name identity.Name) string { return fmt.Sprintf(`{"from":%q,"room":%q}`, name, roomJID) }
	for _, request := range []string{"?", claiming(nodes[0]), claiming(nodes[5])} {
		_, ok := testrpc.Post(t.Context(), peers.service(4).Serve, nodes[0], []byte(request))
		check(t, request, ok, false)
	}
	check(t, "inside", send(peers.service(5), "POST", postURL).Code, 200)
	check(t, "asked", peers.asked, "4")
}
