package table

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func numbered(n int) map[string]string {
	values := make(map[string]string, n)
	for i := range n {
		values[fmt.Sprintf("key%06d", i)] = fmt.Sprintf("%0200d", i)
	}
	return values
}

func TestChangeReaches24Nodes(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		for range 24 {
			c.add(nil)
		}
		c.nodes[1].setState(member.LoginMismatch)
		writer := c.nodes[0].run()
		time.Sleep(5 * time.Minute) // most connections have been closed
		must(t, writer.words.Put("k", "v"))
		c.await(700*time.Millisecond, "k", "v")
		must(t, writer.words.Delete("k"))
		c.await(700*time.Millisecond, "k", "")
	})
}

func TestChangeIsRelayed(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a, _, b := c.add(nil).run(), c.add(nil).run(), c.add(nil).run()
		time.Sleep(5 * time.Second)
		c.cut(a, b)
		for _, value := range []string{"first", "while the first push hangs", "third"} {
			must(t, a.words.Put("k", value))
			c.await(2*time.Second, "k", value)
		}
	})
}

func TestReturningNodeRevivesNothing(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a, b := c.add(nil).run(), c.add(nil)
		must(t, a.words.Put("gone", "v"))
		c.await(2*time.Second, "gone", "v")
		c.cut(a, b)
		b.setState(member.Dead)
		must(t, a.words.Delete("gone"))
		must(t, b.words.Put("new", "v"))
		time.Sleep(2*time.Hour + 5*time.Second)
		c.network.Heal()
		b.setState(member.Alive)
		c.await(2500*time.Millisecond, "gone", "")
		c.await(0, "new", "v")

		b.setState(member.Dead) // this time no push fails
		time.Sleep(2 * time.Second)
		must(t, b.words.Put("new", "w"))
		b.setState(member.Alive)
		c.await(2*time.Second, "new", "w")

		must(t, b.words.Put("never pushed", "v"))
		c.await(31*time.Second, "never pushed", "v")
	})
}

func TestKindsPassThroughNodesThatLackThem(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		union := func(older, newer map[string]bool) map[string]bool { maps.Copy(newer, older); return newer }
		a, _, b := c.add(nil), c.add(nil).run(), c.add(nil)
		c.cut(a, b)
		var sets []*Kind[map[string]bool]
		for i, n := range []*testNode{a, b} {
			sets = append(sets, Define(n.Table, Spec[map[string]bool]{Name: "set", Merge: union}))
			must(t, sets[i].Put("k", map[string]bool{fmt.Sprint(i): true}))
			n.run()
		}
		time.Sleep(2 * time.Minute)
		for i, set := range sets {
			if got, _ := set.Get("k"); len(got) != 2 {
				t.Errorf("node %d has %v", i, got)
			}
		}
	})
}

func TestLargestValue(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a, _ := c.add(nil).run(), c.add(nil)
		largest := strings.Repeat("x", MaxValue-2)
		must(t, a.words.Put("k", largest))
		if err := a.words.Put("k", largest+"x"); !errors.Is(err, ErrTooLarge) {
			t.Errorf("one byte more: %v", err)
		}
		c.await(10*time.Second, "k", largest)
	})
}

func TestPartlyFilledTableIsNotSynced(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		const records = 3000
		full, half := c.add(nil), c.add(nil)
		must(t, full.words.PutAll(numbered(records)))
		c.network.Connect(full.host, half.host, simnet.Link{Rate: 1e6})
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		if err := half.SyncWith(ctx, full.member); err == nil || half.Synced() || len(half.words.Keys()) == 0 {
			t.Fatalf("an interrupted sync: %v, synced %v, %d records", err, half.Synced(), len(half.words.Keys()))
		}
		restarted, corrupt, empty := c.add(half.disk.contents), c.add(full.disk.contents[:5000]), c.add(nil)
		for i, pair := range [][2]*testNode{{corrupt, empty}, {empty, restarted}, {restarted, corrupt}} {
			n := pair[0]
			cause := []error{errUnsettled, errPeerPartial, errUnsettled}[i]
			if err := n.SyncWith(t.Context(), pair[1].member); !errors.Is(err, cause) || n.Synced() || !n.Partial() {
				t.Errorf("pair %d: %v, synced %v, partial %v", i, err, n.Synced(), n.Partial())
			}
		}
		var notified atomic.Bool
		Define(corrupt.Table, Spec[int]{Name: "other"}).Watch(func() { notified.Store(corrupt.Synced() && len(corrupt.words.Keys()) == records) })
		must(t, corrupt.SyncWith(t.Context(), full.member))
		if !notified.Load() || c.add(corrupt.disk.contents).Partial() {
			t.Errorf("after the refill: notified %v, %d records", notified.Load(), len(corrupt.words.Keys()))
		}
	})
}

func TestClusterOfCorruptTablesWaitsForOneAcceptance(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a, b := c.add([]byte("x")).run(), c.add([]byte("x")).run()
		must(t, a.words.Put("k", "v"))
		time.Sleep(time.Minute)
		want(t, "partial", a.Partial() && b.Partial(), true)
		_, err := a.AcceptLoss()
		must(t, err)
		time.Sleep(3 * time.Second)
		if !a.Synced() || !b.Synced() {
			t.Errorf("synced: %v and %v", a.Synced(), b.Synced())
		}
	})
}

func TestMalformedRequestsChangeNothing(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a, b := c.add(nil), c.add(nil)
		for _, path := range []string{pushPath, comparePath, fetchPath, relayPath} {
			for _, body := range [][]byte{{1}, bytes.Repeat([]byte{0xff}, 99), appendFrame(nil, make([]byte, 30))} {
				if err := a.post(t.Context(), b.member, path, body, nil); err == nil || !strings.Contains(err.Error(), "status 400") {
					t.Errorf("%s with %x: %v", path, body, err)
				}
			}
		}
		if b.disk.contents != nil {
			t.Error("the table was written")
		}
	})
}

// The bytes are TCP payload in both directions, with TLS and HTTP.
func TestCostOfOneChange(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		records := 12_000 // enough for the whole depth of the tree
		if tier.Long() {
			records = 100_000
		}
		a, b := c.add(nil), c.add(nil)
		measure := func(what string, maxNetwork, maxDisk int, do func()) {
			t.Helper()
			totals := func() (network, disk int) {
				time.Sleep(time.Second)
				synctest.Wait()
				return int(c.network.Stats(a.host, b.host).Bytes + c.network.Stats(b.host, a.host).Bytes), b.disk.written
			}
			network0, disk0 := totals()
			do()
			network, disk := totals()
			t.Logf("%s: %d bytes on the network, %d to the disk", what, network-network0, disk-disk0)
			if network-network0 > maxNetwork || disk-disk0 > maxDisk {
				t.Errorf("%s: want at most %d and %d", what, maxNetwork, maxDisk)
			}
			if !bytes.Equal(a.replica.Probe().Digest, b.replica.Probe().Digest) || b.replica.Len() != records {
				t.Fatalf("%s: the tables differ", what)
			}
		}
		round := func() { must(t, b.SyncWith(t.Context(), a.member)) }
		must(t, a.words.PutAll(numbered(records)))
		measure("fill", 335*records+400_000, 260*records, round)
		measure("idle round", 800, 0, round)
		must(t, a.words.Put("key000007", strings.Repeat("x", 200)))
		measure("repair", 6000, 300, round)
		time.Sleep(5 * time.Minute)
		measure("idle round on a new connection", 7000, 0, round)
		a.run()
		measure("push", 900, 300, func() { must(t, a.words.Put("key000008", strings.Repeat("x", 200))) })
	})
}
