package settings

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
)

const joinFlag = "--join=seed.test"

// The node has one peer, which answers as its seed and has no settings either.
func TestHowAWaitingNodeGetsItsSettings(t *testing.T) {
	const ready, login = "apply, readiness: ", "login: {accounts: /a}\n"
	report := func(r Report) func(*node) { return func(n *node) { _ = n.reports.Put("p", r) } }
	sends := func(key, text string) func(*node) {
		return func(n *node) {
			clear(n.reports)
			n.receive(key, text)
		}
	}
	hasDomain := func(n *node) { n.answers[0].Domain = "meet.test" }
	ownSeed := func(n *node) { n.answers[0].From, n.query = "m", fail }
	type steps = []func(*node)
	for name, c := range map[string]struct {
		text  string
		steps steps
		want  string // its calls, and the values or why it waits
	}{
		"a new cluster":           {"lobby: a\n", nil, ready + "lobby=a"},
		"edited meanwhile":        {"lobby: a\n", steps{func(n *node) { n.write("atoll.yaml", "lobby: b\n") }, (*node).Reload}, ready + "lobby=b"},
		"its own domain":          {"domain: own.test\n", steps{hasDomain}, ready + "domain=own.test"},
		"the peer's domain":       {"lobby: a\n", steps{hasDomain}, "restart: domain=meet.test lobby=a"},
		"the peer has as many":    {"lobby: a\n", steps{report(Report{Waiting: "yes", SeedsAnswer: true, Rank: 1})}, ready + "lobby=a"},
		"the peer has more":       {"lobby: a\n", steps{report(Report{Waiting: "yes", SeedsAnswer: true, Rank: 2})}, ": node p has no settings yet either"},
		"the peer's seed is down": {"", steps{report(Report{Waiting: "yes"})}, ": node p has no settings yet either"},
		"the peer has settings":   {"lobby: a\n", steps{sends("lobby", "p")}, ready + "lobby=p"},
		"they have a domain":      {"", steps{sends("domain", "meet.test")}, "restart: domain=meet.test"},
		"they lack its domain":    {"domain: own.test\n", steps{sends("lobby", "p")}, ready + "domain=own.test lobby=p"},
		"the sync fails":          {"", steps{sends("lobby", "p"), func(n *node) { n.sync = fail }}, ": node p has not sent the settings"},
		"they come from a seed":   {"", steps{sends("lobby", "p"), func(n *node) { n.members = nil }}, ready + "lobby=p"},
		"only a part has come":    {"", steps{func(n *node) { n.edits["x"] = nil }}, ": no peer has sent its settings whole"},
		"the seed is no member":   {"", steps{func(n *node) { n.members[0].State = member.Dead }}, ": node p answers, but gossip does not list it"},
		"a seed is down":          {login, steps{func(n *node) { n.query = fail }}, ": a fault"},
		"its own seed, open":      {"", steps{ownSeed}, ": a fault"},
		"its own seed, login":     {login, steps{ownSeed}, ready + `login.accounts="accounts"`},
		"the table is full":       {"", steps{func(n *node) { n.table.err, n.table.refuses = errFault, true }}, ": publish the settings: a fault"},
		"it must found none":      {"", steps{func(n *node) { n.claimErr = errFault }}, ": it founds no cluster: a fault"},
		"invalid on their own":    {"", steps{func(n *node) { n.cfg.Validate = func(*config.Config) error { return errFault } }}, ": a fault"},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := startNode(t, c.text, joinFlag)
			n.members, n.answers = []member.Member{livePeer("p")}, []member.Response{{From: "p", Domain: "localhost", RPC: true}}
			report(Report{Waiting: "yes", SeedsAnswer: true})(n)
			for _, step := range c.steps {
				step(n)
			}
			start := time.Now()
			want(t, name, n.runFor(time.Millisecond)+": "+n.clusterValues()+strings.TrimPrefix(n.Status().Waiting, "no peer has answered yet"), c.want)
			want(t, name+": Run ends by itself", time.Since(start) == 0, strings.HasPrefix(c.want, "restart"))
			n.Reload()
			want(t, name+": applies later changes", n.takeCalls() != "", strings.HasPrefix(c.want, ready))
		})
	}
}

func TestCensusBacksOffAndTellsThePeersWhyTheNodeWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, last := startNode(t, "lobby: a\n", joinFlag), time.Now()
		var intervals []time.Duration
		n.query = func(context.Context) error {
			intervals, last = append(intervals, time.Since(last)), time.Now()
			if len(intervals) == 8 {
				n.table.changed()
			}
			return errFault
		}
		n.runFor(4 * time.Second)
		want(t, "intervals", fmt.Sprint(intervals), "[0s 50ms 100ms 200ms 400ms 800ms 1s 1s 0s]")
		want(t, "warnings", strings.Count(n.logged.String(), "serves nobody"), 1)
		want(t, "report", string(n.reports["m"]), `{"waiting":"a fault","rank":1}`)
		n.write("atoll.yaml", "lobby: a\nmax-viewers: 5\n")
		n.Reload()
		want(t, "rank after an edit", n.Status().Rank, 2)
		n.query, n.members = succeed, []member.Member{livePeer("p")}
		n.runFor(time.Millisecond)
		want(t, "seeds answer", n.Status().SeedsAnswer, true)
		n.members = nil
		want(t, "calls of a cancelled census", n.runFor(0), "")
		_, errShow := n.Show("", false)
		_, errApply := n.Apply(Request{Settings: "lobby: b\n"})
		want(t, "errors", [3]error{n.Ready(), errShow, errApply}, [3]error{ErrUnknown, ErrUnknown, ErrUnknown})
	})
}

func TestCensusTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, "", joinFlag)
		var waits []time.Duration
		hang := func(ctx context.Context) error {
			start := time.Now()
			<-ctx.Done()
			waits = append(waits, time.Since(start))
			return ctx.Err()
		}
		n.query, n.sync, n.members = hang, hang, []member.Member{livePeer("p")}
		n.takeCensus(t.Context())
		want(t, "of the query and the sync", fmt.Sprint(waits), "[3s 30s]")
	})
}

func TestOnlyANodeThatWasAlwaysAloneIsSolitary(t *testing.T) {
	for name, c := range map[string]struct {
		past     func(*node)
		solitary bool
	}{
		"alone":         {func(n *node) { n.start().retry() }, true},
		"knows members": {func(n *node) { n.bootstrap.KnowsMembers = true }, false},
		"has met a peer": {func(n *node) {
			n.members = []member.Member{livePeer("p")}
			n.retry()
			n.start()
		}, false},
		"restored": {func(n *node) {
			n.stored = nil
			n.start()
		}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := startNode(t, "")
			n.receive("lobby", "a")
			c.past(n)
			n.flags = []string{joinFlag}
			want(t, name, n.start().Status().Solitary, c.solitary)
			n.runFor(time.Millisecond)
			want(t, name+": in a new cluster", n.clusterValues(), "lobby=a")
		})
	}
}

func TestWhichJoiningNodeIsReadyAtItsStart(t *testing.T) {
	syncs := func(err error) func(*node) {
		return func(n *node) {
			n.bootstrap.Answer.RPC = true
			n.sync = func(context.Context) error {
				n.receive("lobby", "p")
				return err
			}
		}
	}
	restored := func(n *node) {
		n.hasRun = true
		n.receive("lobby", "p")
	}
	upgraded := func(n *node) { n.hasRun = true }
	for name, c := range map[string]struct {
		text    string
		prepare func(*node)
		values  string
	}{
		"synced":                 {"", syncs(nil), "lobby=p"},
		"synced in part":         {"", syncs(errFault), ""},
		"restored":               {"login: {accounts: /a}\n", restored, "lobby=p"},
		"new":                    {"domain: a.test\nlobby: a\n", func(*node) {}, ""},
		"corrupt":                {"lobby: a\n", func(n *node) { n.hasRun, n.stored = true, []byte("{") }, ""},
		"upgraded":               {"", upgraded, ""},
		"upgraded with a domain": {"domain: a.test\n", upgraded, "domain=a.test"},
		"upgraded with settings": {"lobby: a\n", func(n *node) { n.hasRun, n.bootstrap.Answer.Domain = true, "p.test" }, "domain=p.test lobby=a"},
	} {
		n := newNode(t, c.text, joinFlag)
		c.prepare(n)
		want(t, name, n.start().clusterValues(), c.values)
		want(t, name+": ready", n.takeCalls() == "readiness", c.values != "")
	}
}
