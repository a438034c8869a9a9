package settings

import (
	"bytes"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

func TestChangedByteInTheStateIsNoEdit(t *testing.T) {
	n := startNode(t, "max-room-size: 50\n")
	n.receive("max-room-size", "5")
	n.Update()
	n.stored = bytes.ReplaceAll(n.stored, []byte(`"50"`), []byte(`"51"`))
	want(t, "values", n.start().clusterValues(), "max-room-size=5")
}

func TestRepeatedChangeSucceedsOnlyOnceItIsSaved(t *testing.T) {
	for name, change := range map[string]func(*node) (Result, error){
		"apply":    func(n *node) (Result, error) { return n.Apply(Request{Settings: "lobby: a\n"}) },
		"rollback": func(n *node) (Result, error) { return n.Rollback(audit.BySystem, "", "") },
	} {
		n := startNode(t, "lobby: a\n")
		n.receive("lobby", "b")
		for _, n.table.err = range []error{errFault, errFault, nil} {
			_, err := change(n)
			want(t, name+" fails", err != nil, n.table.err != nil)
			want(t, name, n.clusterValues(), "lobby=a")
		}
	}
}

func TestConcurrentEditsOfOneRuleBothRestrict(t *testing.T) {
	n := startNode(t, "lobby: old\n")
	for _, room := range []string{"a", "b"} {
		by := revision.Author{Time: time.Now(), Node: room}
		e := n.log.Edit(n.state.Version, by, portable.Values{"lobby": {Text: room}})
		want(t, "put", n.edits.Put(e.ID, e), nil)
	}
	want(t, "lobby", n.now().Modules["lobby"], "b,a")
	wantText(t, "problem", n.Status().Problem, "at the same time")
	_, err := n.Apply(Request{Settings: "lobby: b\n"})
	want(t, "apply", err, nil)
	want(t, "afterwards", n.now().Modules["lobby"]+n.Status().Problem, "b")
}

func TestOlderLineageInTheTableReplacesNoSettings(t *testing.T) {
	n := startNode(t, "lobby: a\n")
	e := revision.Found(revision.Author{Time: time.Unix(1, 0)}, "trial", portable.Values{"max-viewers": {Text: "5"}})
	want(t, "put", n.edits.Put(e.ID, e), nil)
	n.Update()
	want(t, "values", n.start().clusterValues(), "lobby=a")
	wantText(t, "problem", n.Status().Problem, "another cluster")
}
