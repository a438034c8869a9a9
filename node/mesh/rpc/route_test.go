package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

type verdict struct{ Text, Failure string }

func (v verdict) Err() error {
	if v.Failure == "" {
		return nil
	}
	return errors.New(v.Failure)
}

func testRoute(peers Doer) Route[string, verdict] {
	handler := func(ctx context.Context, from identity.Name, request string) (verdict, error) {
		switch request {
		case "decline":
			return verdict{Text: "lost"}, ErrNotServed
		case "fail":
			return verdict{Text: "lost"}, errors.New("broken")
		case "report a failure":
			return verdict{Text: "lost", Failure: "broken"}, nil
		case "hang":
			<-ctx.Done()
			return verdict{}, ctx.Err()
		case "address":
			return verdict{Text: PeerAddr(ctx).String()}, nil
		}
		return verdict{Text: string(from)}, nil
	}
	return Route[string, verdict]{Path: "/test", Timeout: time.Second, Peers: peers, Handler: handler}
}

func TestAskAllGivesEveryNodeAStatus(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		testRoute(b).Serve(b)
		self := member.Member{Name: a.member.Name, Self: true}
		nodes := []member.Member{b.member, {Name: "gone", State: member.Dead}, self}
		for request, c := range map[string]struct{ status, text string }{
			"name":             {StatusOK, string(self.Name)},
			"decline":          {StatusUnsupported, ""},
			"fail":             {StatusFailed, ""},
			"report a failure": {StatusFailed, ""},
			"hang":             {StatusFailed, ""},
		} {
			start := time.Now()
			got := testRoute(a).AskAll(t.Context(), nodes, request)
			want := []Reply[verdict]{
				{b.member.Name, c.status, verdict{Text: c.text}},
				{"gone", "dead", verdict{}},
				{self.Name, c.status, verdict{Text: c.text}},
			}
			if !slices.Equal(got, want) || time.Since(start) > time.Second {
				t.Errorf("%s: got %v after %v, want %v", request, got, time.Since(start), want)
			}
		}
	})
}

func TestHandlerLearnsTheCallersAddress(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		if _, err := testRoute(a).Ask(t.Context(), b.member, "address"); !errors.Is(err, ErrNotServed) {
			t.Errorf("before the route is served: %v", err)
		}
		testRoute(b).Serve(b)
		if got, err := testRoute(a).Ask(t.Context(), b.member, "address"); err != nil || got.Text != "10.0.0.1" {
			t.Errorf("got %v, %v", got, err)
		}
	})
}

// willing is a cluster whose nodes all answer.
type willing []identity.Name

func (willing) Policy() *binding.Policy { return nil }

func (w willing) Alive() (all []member.Member) {
	for _, name := range w {
		all = append(all, member.Member{Name: name})
	}
	return all
}

func (willing) Do(member.Member, *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

// Nodes 0 to 2 are the directory servers, 4 is the holder, and 5 asks.
func TestAskHolderFollowsHints(t *testing.T) {
	n := willing(directory.Rank("room", []identity.Name{"a", "b", "c", "d", "e", "f"}))
	hints := map[identity.Name][]identity.Name{n[0]: {"dead", n[5], n[3]}, n[1]: {n[3], n[4]}}
	for want, l := range map[string]Lookup[verdict]{
		"50314 true": {}, "4 true": {First: n[4]}, "503 false": {OneServer: true}, "5031 false": {MaxPeers: 3},
	} {
		asked := ""
		l.Room = "room"
		l.Self = n[5]
		l.Members = n
		l.Inspect = func(r Reply[verdict]) ([]identity.Name, bool) {
			asked += fmt.Sprint(slices.Index(n, r.Node))
			return hints[r.Node], r.Node == n[4]
		}
		_, found := testRoute(n).AskHolder(t.Context(), l, "")
		if got := fmt.Sprint(asked, " ", found); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
