package table

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

func openWords(t *testing.T, d *memoryDisk) (*Table, *Kind[string]) {
	table, err := openOn(Config{Log: quiet}, d)
	must(t, err)
	return table, Define(table, Spec[string]{Name: "word"})
}

func TestDamageCostsOnlyTheRecordsThatItHits(t *testing.T) {
	d := newMemoryDisk(nil)
	_, words := openWords(t, d)
	must(t, words.PutAll(numbered(40)))
	for at := 0; at < len(d.contents); at += 61 {
		head, tail := d.contents[:at:at], d.contents[at+1:]
		for _, middle := range [][]byte{{^d.contents[at]}, nil, bytes.Repeat([]byte{1}, 99)} {
			damaged := newMemoryDisk(append(append(head, middle...), tail...))
			for range 2 {
				if table, words := openWords(t, damaged); !table.Status().Damaged || words.Len() < 39 {
					t.Fatalf("%x at byte %d: %d records, %+v", middle, at, words.Len(), table.Status())
				}
			}
		}
	}
}

func TestWitnessRevealsAMissingOrOlderFile(t *testing.T) {
	for priority, lost := range map[Priority]string{Ordinary: "[]", Withdrawal: "[word link]"} {
		d := newMemoryDisk(nil)
		_, words := openWords(t, d)
		must(t, words.Put("link", "valid"))
		older := bytes.Clone(d.contents)
		must(t, words.With(priority).Put("link", "revoked"))
		for _, contents := range [][]byte{nil, older} {
			replaced := newMemoryDisk(contents)
			replaced.witness = newMemoryDisk(d.witness.contents)
			table, _ := openWords(t, replaced)
			want(t, "damaged", table.Status().Damaged, true)
			if contents != nil {
				want(t, "lost", fmt.Sprint(table.Status().Lost), lost)
			}
			_, err := table.AcceptLoss()
			must(t, err)
			table, _ = openWords(t, replaced)
			want(t, "partial after the acceptance", table.Partial(), false)
		}
	}
}

func TestWhichPeerSettlesDamage(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		n := c.add(nil)
		must(t, n.words.Put("link", "valid"))
		stale := c.add(n.disk.contents)
		must(t, n.words.With(Withdrawal).Put("link", "revoked"))
		newcomer, stranger, current := c.add(n.disk.contents), c.add(n.disk.contents), c.add(n.disk.contents)
		newcomer.cfg.Founding = func() string { return "" }
		stranger.cfg.Founding = func() string { return "another" }
		n.disk.contents = n.disk.contents[:len(n.disk.contents)-1]
		restarted, words := openWords(t, n.disk)
		restarted.cfg.Cluster = n
		must(t, words.With(Operator).PutAll(numbered(maxStamps)))
		time.Sleep(2 * replica.Horizon)
		for i, peer := range []*testNode{stale, newcomer, stranger} {
			if err := restarted.SyncWith(t.Context(), peer.member); err == nil || !restarted.Partial() {
				t.Errorf("peer %d settles the damage", i)
			}
		}
		must(t, restarted.SyncWith(t.Context(), current.member))
		link, _ := words.Get("link")
		want(t, "in the end", fmt.Sprint(link, " ", restarted.Partial()), "revoked false")
	})
}

func TestFullDiskKeepsSpaceForWithdrawals(t *testing.T) {
	d := newMemoryDisk(nil)
	table, words := openWords(t, d)
	must(t, words.Put("first", "v"))
	d.isFull = true
	want(t, "an addition", words.Put("refused", "v"), ErrNoSpace)
	want(t, "reported", table.Status().DiskErr != nil, true)
	value := strings.Repeat("x", diskReserve/10-100)
	for _, priority := range []Priority{Withdrawal, Operator} {
		for i := range 5 {
			must(t, words.With(priority).Put(fmt.Sprint(priority, i), value))
		}
		want(t, "beyond its half", errors.Is(words.With(priority).Put("late", value), ErrNotDurable), true)
	}
	want(t, "on the disk", reopened(t, d.durable).replica.Len(), 11)
	merged := Define(table, Spec[string]{Name: "word", Merge: func(a, b string) string { return max(a, b) }})
	want(t, "a repetition", errors.Is(merged.With(Operator).Put("late", value), ErrNotDurable), true)
	must(t, merged.With(Operator).Put("first", "v"))
	want(t, "unsaved", table.Status().Unsaved, 1)
	d.isFull = false
	table.maintain(false)
	want(t, "with space", fmt.Sprint(reopened(t, d.durable).replica.Len(), table.Status().DiskErr), "12 <nil>")
}

func TestFileThatVanishesIsWrittenAnew(t *testing.T) {
	d := newMemoryDisk(nil)
	table, words := openWords(t, d)
	must(t, words.Put("k", "v"))
	d.contents = nil
	table.Close()
	want(t, "records", reopened(t, d.contents).replica.Len(), 1)
}

func TestNodeThatWasAwayForYearsRevivesAndLosesNothing(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		spec := Spec[struct{ N int }]{Name: "room", Final: true, Priority: Operator}
		a, b := c.add(nil), c.add(nil)
		here, away := Define(a.Table, spec), Define(b.Table, spec)
		must(t, here.Put("gone", struct{ N int }{1}))
		must(t, b.SyncWith(t.Context(), a.member))
		must(t, errors.Join(here.Delete("gone"), away.Put("unsent", struct{ N int }{1})))
		time.Sleep(10 * replica.Horizon)
		a.moveHorizon()
		a.prune()
		a.maintain(true)
		restarted, _ := openWords(t, a.disk)
		want(t, "the deletion is in the file", bytes.Contains(a.disk.contents, []byte("gone")), false)
		want(t, "its absence is damage", restarted.Partial(), false)
		must(t, away.Put("gone", struct{ N int }{2}))
		must(t, b.SyncWith(t.Context(), a.member))
		want(t, "rooms", fmt.Sprint(here.Keys(), away.Keys()), "[unsent] [unsent]")
	})
}

func TestNothingIsDroppedBesideAPeerWithoutRangeTombstones(t *testing.T) {
	scripted(t, "a", func(t *testing.T, s *script) {
		must(t, s.words.Delete("k"))
		s.cfg.Now = func() time.Time { return time.Now().AddDate(1, 0, 0) }
		s.run()
		time.Sleep(time.Minute)
		want(t, "bytes beside it", s.Status().Usage[replica.Deleted].Bytes, 28)
		s.set("a compare", reply{body: `{"summaries": [{"equal": true}], "founding": "any"}`})
		time.Sleep(time.Minute)
		want(t, "bytes after its upgrade", s.Status().Usage[replica.Deleted].Bytes, 0)
	})
}

func TestVerifyCountsASnapshotAndRefusesAnyOtherLength(t *testing.T) {
	table, words := openWords(t, newMemoryDisk(nil))
	must(t, errors.Join(words.PutAll(numbered(300)), words.Delete("key000001")))
	var snapshot strings.Builder
	must(t, table.Snapshot(&snapshot))
	contents, err := Verify(strings.NewReader(snapshot.String()))
	want(t, "contents", fmt.Sprint(contents, err), "{map[word:299] false} <nil>")
	for _, changed := range []string{snapshot.String() + "x", snapshot.String()[:snapshot.Len()-1]} {
		_, err := Verify(strings.NewReader(changed))
		want(t, "corrupt", errors.Is(err, errCorrupt), true)
	}
}

func TestNewcomerIsNeverSyncedByADamagedPeer(t *testing.T) {
	scripted(t, "a damaged", func(t *testing.T, s *script) {
		s.cfg.Founding = func() string { return "" }
		s.set("d compare", reply{body: `{"summaries": [{"equal": true}], "partial": true, "damaged": true}`})
		must(t, s.SyncWith(t.Context(), s.members[0]))
		want(t, "unsettled", errors.Is(s.SyncWith(t.Context(), s.members[1]), errUnsettled), true)
	})
}
