package stored

import (
	"bytes"
	"testing"
	"time"
)

func TestOlderSeedNeverReturns(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for _, head := range []byte{stampMark, 0xff} { // the first looks stamped, in the future
		first := New(now, Settings{Name: "reef", Owner: "account:ann"}, Entropy{})
		first.Seed = append([]byte{head}, bytes.Repeat([]byte{0xf0}, seedBytes-1)...)
		second := first.RevokeAll(now, Entropy{9}).Succeed(first, 1)
		third := second.RevokeAll(now.Add(-time.Hour), Entropy{1}).Succeed(second, 1)
		if first.HasNewSeed() || !second.HasNewSeed() || !third.IsHostKey(third.Key(HostKey)) {
			t.Errorf("the seeds are %x, %x and %x", first.Seed, second.Seed, third.Seed)
		}
		bare := Room{ID: third.ID, Settings: third.Settings, Seed: third.Seed, Generations: third.Generations}
		for _, old := range []Room{first, second} {
			for kind := range generationKeys {
				if old.KeyAt(kind, *third.of(kind)) == old.Key(kind) {
					t.Errorf("the %s key would revive with its seed", kind)
				}
				old = old.Revoke(now.Add(time.Hour), kind)
			}
			old = old.Edit(now.Add(time.Hour), Settings{Name: "later"})
			for i, merged := range []Room{Merge(old, third), Merge(third, old), Merge(old, bare), Merge(bare, old)} {
				if !bytes.Equal(merged.Seed, third.Seed) {
					t.Errorf("merge %d has the seed %x, want %x", i, merged.Seed, third.Seed)
				}
			}
		}
	}
}

func TestConcurrentSeedsConverge(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	first := New(now, Settings{Name: "reef"}, Entropy{idRandomBytes: stampMark, 0xf0})
	a := first.RevokeAll(now, Entropy{2}).Succeed(first, 1)
	b := first.RevokeAll(now, Entropy{3}).Succeed(first, 2)
	if Merge(a, b).Key(HostKey) != Merge(b, a).Key(HostKey) {
		t.Error("the order of merging decides")
	}
	twice := a.RevokeAll(now, Entropy{4}).Succeed(a, 1)
	restored := first.RevokeAll(now.Add(time.Hour), Entropy{1}).Succeed(first, 2)
	if !Merge(restored, twice).IsHostKey(restored.Key(HostKey)) {
		t.Error("the later revocation has lost")
	}
}
