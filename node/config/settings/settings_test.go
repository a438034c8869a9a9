package settings

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

var errFault = errors.New("a fault")

// node is a machine named "m" whose peers the test plays.
type node struct {
	*machine
	table     faultyEdits
	reports   records[Report]
	bootstrap Bootstrap
	members   []member.Member
	answers   []member.Response
	query     func(context.Context) error
	sync      func(context.Context) error
	calls     []string // of the service to its node
}

type faultyEdits struct {
	records[revision.Edit]
	err     error
	refuses bool
	changed func()
}

func (f *faultyEdits) Watch(changed func()) { f.changed = changed }

func (f *faultyEdits) Put(key string, e revision.Edit) error {
	if f.refuses {
		return f.err
	}
	return errors.Join(f.records.Put(key, e), f.err)
}

func succeed(context.Context) error { return nil }
func fail(context.Context) error    { return errFault }

func newNode(t *testing.T, text string, flags ...string) *node {
	n := &node{machine: newMachine(t, text, flags...), reports: records[Report]{}, query: succeed, sync: succeed}
	n.table.records = n.edits
	n.prepare = func(c *Config, b *Bootstrap) {
		*b = n.bootstrap
		c.Self, c.Edits, c.Reports, c.Cluster = "m", &n.table, n.reports, n
		c.OnReadiness = func() { n.calls = append(n.calls, "readiness") }
		c.Restart = func() { n.calls = append(n.calls, "restart") }
		c.Apply = func(c *config.Config) error {
			n.applied, n.calls = *c, append(n.calls, "apply")
			return nil
		}
	}
	return n
}

func startNode(t *testing.T, text string, flags ...string) *node {
	n := newNode(t, text, flags...)
	n.start()
	n.calls = nil
	return n
}

func (n *node) Gossiped() []member.Member { return slices.Clone(n.members) }
func (n *node) QueryAll(ctx context.Context) ([]member.Response, error) {
	return n.answers, n.query(ctx)
}
func (n *node) SyncWith(ctx context.Context, _ member.Member) error { return n.sync(ctx) }

func (n *node) takeCalls() string {
	calls := strings.Join(n.calls, ", ")
	n.calls = nil
	return calls
}

// runFor returns the calls that the service has made.
func (n *node) runFor(d time.Duration) string {
	ctx, cancel := context.WithTimeout(n.t.Context(), d)
	defer cancel()
	n.Run(ctx)
	return n.takeCalls()
}

// receive puts a peer's edit into the table.
func (n *node) receive(key, text string) {
	log, by, values := revision.Log{}, revision.Author{Time: time.Now(), Node: "peer", Cause: "file"}, portable.Values{key: {Text: text}}
	for id := range n.edits {
		log[id], _ = n.edits.Get(id)
	}
	e := revision.Found(by, "nonce", values)
	if len(log) > 0 {
		e = log.Edit(log.Current(), by, values)
	}
	want(n.t, "put", n.edits.Put(e.ID, e), nil)
}

// clusterValues returns those of the version that the node has saved.
func (m *machine) clusterValues() string {
	var st state
	want(m.t, "decode the state", json.Unmarshal(m.stored, &st), nil)
	var all []string
	for _, key := range st.Version.Values.Differing(nil).Keys() {
		all = append(all, key+"="+st.Version.Values[key].Text)
	}
	return strings.Join(all, " ")
}

func livePeer(name identity.Name) member.Member {
	return member.Member{Name: name, State: member.Alive, Meta: member.Meta{RPC: true}}
}

func TestPeersEditIsAppliedOnceAndNotAfterStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, "lobby: a\n")
		n.receive("lobby", "b")
		n.edits["misplaced"] = []byte(`{"id": "other", "lineage": "0"}`)
		for _, calls := range []string{"apply", ""} {
			n.table.changed()
			want(t, "calls", n.runFor(time.Minute), calls)
		}
		want(t, "applied and saved", n.applied.Modules["lobby"]+" "+n.clusterValues(), "b lobby=b")
		want(t, "known edits", len(n.log), 2)
		n.Stop()
		n.receive("lobby", "c")
		n.table.changed()
		n.edit("lobby: d\n")
		_, err := n.Apply(Request{Settings: "lobby: e\n"})
		want(t, "a request after Stop", err, ErrUnknown)
		want(t, "calls after Stop", n.runFor(time.Minute), "")
		want(t, "records", len(n.edits), 4)
	})
}

func TestFailedSaveAndLostReportAreRepairedEveryTenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, "local: {max-viewers: 5}\n")
		n.diskErr = errFault
		n.now()
		want(t, "logged without a change", n.logged.String(), "")
		n.receive("lobby", "a")
		n.now()
		n.now()
		want(t, "warnings", strings.Count(n.logged.String(), "cannot save"), 1)
		n.diskErr, n.calls = nil, nil
		want(t, "too early", n.runFor(10*time.Second-1), "")
		want(t, "retried", n.runFor(10*time.Second+1)+" "+n.clusterValues(), "apply lobby=a")
		clear(n.reports)
		want(t, "report", n.runFor(time.Minute)+string(n.reports["m"]), `{"overrides":["max-viewers"]}`)
		written := &n.reports["m"][0]
		n.runFor(time.Minute)
		want(t, "an unchanged report is written again", &n.reports["m"][0] != written, false)
	})
}

func TestRunningNodeRestoresWhatTheTableLoses(t *testing.T) {
	n := startNode(t, "lobby: a\n")
	n.edit("lobby: b\n")
	delete(n.edits, n.edits.Keys()[1])
	want(t, "without the last edit", n.now().Modules["lobby"], "b")
	clear(n.edits)
	n.table.refuses = true
	want(t, "while the table is full", n.now().Modules["lobby"], "b")
	n.table.refuses = false
	n.now()
	want(t, "at a newcomer", n.add("").applied.Modules["lobby"], "b")
	clear(n.edits)
	_, err := Open(n.cfg)
	want(t, "restored before any peer is met", err == nil && len(n.edits) > 0, true)
}

func TestPublishingDeletesOldEditsAndTheReportsOfFormerMembers(t *testing.T) {
	n := startNode(t, "max-viewers: 1\n")
	for i := range 105 {
		e := n.log.Edit(n.state.Version, n.author("apply"), portable.Values{"max-viewers": {Text: fmt.Sprint(i)}})
		n.log[e.ID] = e
		want(t, "put", n.edits.Put(e.ID, e), nil)
	}
	n.reports["dead"], n.reports["former"] = []byte("{}"), []byte("{}")
	n.edit("max-viewers: 2\n")
	want(t, "the latest edits and their base", len(n.edits), 101)
	want(t, "reports before gossip has begun", len(n.reports), 2)
	n.members = []member.Member{{Name: "dead", State: member.Dead}}
	n.edit("max-viewers: 3\n")
	want(t, "reports", fmt.Sprint(n.reports.Keys()), "[dead]")
}

func TestPublishedKeysAreAuditedBeforeTheyTakeEffect(t *testing.T) {
	n, by := startNode(t, "lobby: a\n"), audit.Party{ID: "operator"}
	file := audit.Party{Kind: audit.File, ID: n.own.File}
	var got []audit.Entry
	n.cfg.Audit = func(entries ...audit.Entry) { got, n.calls = append(got, entries...), append(n.calls, "audit") }
	wantEntry := func(actor audit.Party, action audit.Action, detail string, turnsOn bool) {
		t.Helper()
		target := audit.Party{Kind: audit.Settings, ID: n.Status().Version}
		want(t, "entries", fmt.Sprint(got), fmt.Sprint([]audit.Entry{{Actor: actor, Action: action, Target: target, Detail: detail, TurnsOn: turnsOn}}))
		wantText(t, "calls", n.takeCalls(), "audit, apply")
		got = nil
	}
	_, _ = n.Apply(Request{Settings: "lobby: b\naudit: on\n", By: by})
	wantEntry(by, audit.ApplySettings, "audit, lobby", true)
	_, _ = n.Rollback(by, "", "")
	wantEntry(by, audit.RollBackSettings, "audit, lobby", false)
	n.edit("lobby: c\n")
	wantEntry(file, audit.ReloadSettings, "lobby", false)
	n.edit("lobby: c\nlocal: {max-viewers: 5}\n")
	wantEntry(file, audit.ReloadSettings, "max-viewers; at this node only", false)
	n.edit("lobby: c\nmax-viewers: 6\n...\n")
	wantEntry(file, audit.ReloadSettings, "max-viewers", false)

	n.table.err, n.table.refuses = errFault, true
	n.edit("lobby: refused\nmax-viewers: 6\n...\n")
	wantText(t, "problem", n.Status().Problem, "publish the settings: a fault")
	for _, n.table.refuses = range []bool{true, false} {
		_, err := n.Apply(Request{Settings: "lobby: unsaved\n", By: by})
		wantText(t, "error", err, "store the settings: a fault")
	}
	wantEntry(by, audit.ApplySettings, "lobby", false)
}

func TestCallsWaitWhileSettingsAreApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, "")
		for i, call := range []func(){
			func() { _, _ = n.Start(t.Context(), Bootstrap{}) },
			func() { _, _ = n.Show("", false) },
			func() { _, _ = n.Diff(Request{}) },
			func() { n.Shown() },
			func() { n.History() },
			func() { n.decide(census{}, "") },
			n.Reload, n.Update, n.retry, n.Stop,
		} {
			start := time.Now()
			time.AfterFunc(time.Second, n.lock())
			call()
			want(t, fmt.Sprint("the wait of call ", i), time.Since(start), time.Second)
		}
	})
}

func TestEditOfTheFileBuildsOnWhatHasJustArrived(t *testing.T) {
	n := startNode(t, "lobby: a\n")
	n.receive("lobby", "b")
	n.write("atoll.yaml", "lobby: c\n")
	n.Reload()
	want(t, "version", n.Status().Number, 3)
}

func TestOnlyTheLoginOfAnUpgradedNodeFillsAGap(t *testing.T) {
	const own = "max-viewers: 5\nlogin: {accounts: /a}\n"
	a := first(t, "lobby: a\n")
	want(t, "with a newcomer", a.add(own).clusterValues(), "lobby=a")
	want(t, "with an upgraded node", a.upgrade(own).clusterValues(), `lobby=a login.accounts="accounts"`)
	_, _ = a.Apply(Request{Unset: []string{"login"}})
	want(t, "after login was turned off", a.upgrade(own).clusterValues(), "lobby=a")
	want(t, "versions, without another founding", len(a.add("").History()), 3)
}
