package accountsync

import (
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/login/ledger"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

func TestOneAccountTravelsAsOneRecord(t *testing.T) {
	c := &cluster{t: t}
	a, b := c.add("ann bob cid"), c.add("")
	c.expect("ann bob cid")
	var arrived []string
	b.mirror.cfg.Records.WatchKeys(func(keys []string) { arrived = append(arrived, keys...) })
	for i, next := range []string{"ann bob:staff cid", "ann cid", "ann cid dan"} {
		a.write(file(next))
		c.expect(next)
		if len(arrived) != i+1 {
			t.Fatalf("after %q: records %q", next, arrived)
		}
	}
}

func TestRemovedAccountLeavesNoName(t *testing.T) {
	c := &cluster{t: t}
	a, b := c.add("ann roberta"), c.add("")
	c.expect("ann roberta")
	a.write(file("ann"))
	b.write(file("ann roberta:staff"))
	c.expect("ann")
	for _, n := range c.nodes {
		n.table.Close()
		contents, err := n.disk.Read(table.File)
		must(t, err)
		if all := string(contents) + string(n.folder[StateFile]); strings.Contains(all, "roberta") {
			t.Errorf("%s keeps %q", n.name, all)
		}
	}
}

func TestAccountsOfTheTableAreInEffectAtOnce(t *testing.T) {
	c := &cluster{t: t}
	a, b := c.add("ann bob cid"), c.addStopped("")
	check := func(when, want string) {
		t.Helper()
		if words(b.active) != want || words(b.text()) != want {
			t.Fatalf("%s: %q in effect and %q in the file, want %q", when, words(b.active), words(b.text()), want)
		}
		c.expect(want)
	}
	records := b.openTable()
	b.syncTable()
	b.open(records)
	check("at the first start", "ann bob cid")

	path := b.path
	b.path = ""
	b.mirror.Reload()
	a.write(file("ann cid dan"))
	b.syncTable()
	b.path = path
	b.mirror.Reload()
	check("when login is turned on", "ann cid dan")

	b.path += "2"
	b.write(file("ann dan eve"))
	check("with another file", "ann cid dan eve")

	b.path = path
	b.start()
	check("with the first file after a restart", "ann cid dan eve")
}

func TestEditWhileStoppedLosesToARemoval(t *testing.T) {
	c := &cluster{t: t}
	a, b := c.add("ann bob"), c.add("")
	c.expect("ann bob")
	b.mirror = nil
	a.write(file("ann"))
	b.write(file("ann bob:staff"))
	records := b.openTable()
	b.syncTable()
	b.open(records)
	c.expect("ann")
}

func TestHistoryOfOneAccountIsBounded(t *testing.T) {
	history := ledger.Ledger{"live": {Name: "ann", Text: "ann", Count: 1}}
	for i := range 2 * maxHistory {
		history[ledger.Key(fmt.Sprint(i))] = ledger.Record{Name: "ann", Count: 2, Changed: int64(i)}
	}
	if got := mergeHistories(history, nil); len(got) != maxHistory+1 || len(got.Accounts()) != 1 {
		t.Errorf("%d records, accounts %q", len(got), got.Accounts())
	}
}

// A release without pseudonyms would take every account for removed at the first edit after a rollback.
func TestStateFileNamesItsAccounts(t *testing.T) {
	c := &cluster{t: t}
	c.add("ann")
	c.add("")
	c.expect("ann")
	for _, n := range c.nodes {
		if stored := string(n.folder[StateFile]); !strings.Contains(stored, `"name":"ann"`) {
			t.Errorf("%s stores %s", n.name, stored)
		}
	}
}
