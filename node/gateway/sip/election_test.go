package sip

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

// rival is a cluster with one other node, which ranks first. Without an answer it is silent.
type rival struct {
	meta   member.Meta
	answer string
}

func (c rival) Alive() []member.Member {
	names := directory.Rank("trunk pbx", []identity.Name{"a", "b"})
	return []member.Member{{Name: names[0], Meta: c.meta}, {Name: names[1], Self: true}}
}

func (c rival) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(c.respond).Do(peer, req)
}

func (c rival) respond(ctx context.Context, _ member.Member, _ []byte) ([]byte, error) {
	if c.answer == "" {
		<-ctx.Done()
	}
	return []byte(c.answer), ctx.Err()
}

func TestElectionHoldsForATermAndThroughSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, able := election{trunk: "pbx"}, member.Meta{}
		for i, c := range []struct {
			after time.Duration
			rival rival
			won   bool
			took  time.Duration
		}{
			{0, rival{able, ""}, false, 2 * time.Second},
			{5*time.Second - 1, rival{able, "false"}, false, 0},
			{1, rival{able, "false"}, true, 0},
			{5 * time.Second, rival{able, ""}, true, 2 * time.Second},
			{0, rival{member.Meta{Drain: true}, "true"}, true, 0},
			{0, rival{able, "true"}, false, 0},
			{0, rival{member.Meta{Drain: true}, "true"}, true, 0},
		} {
			time.Sleep(c.after)
			e.cluster = c.rival
			start := time.Now()
			if won := e.isWon(t.Context()); won != c.won || time.Since(start) != c.took {
				t.Errorf("step %d: got %v after %v, want %v after %v", i, won, time.Since(start), c.won, c.took)
			}
		}
	})
}

func TestNodeStandsOnlyForItsAccounts(t *testing.T) {
	run(t, func(r *rig) {
		r.restart(nil, byAddress, r.account("192.0.2.1", "udp"))
		for request, want := range map[string]string{`"provider"`: "true", `"pbx"`: "false", "{": ""} {
			response, ok := testrpc.Post(r.Context(), r.server.ServeElection, "b", []byte(request))
			equal(r, request, string(response), want)
			equal(r, request+" is answered", ok, want != "")
		}
	})
}
