package session

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
)

func released(o *Ownership) Transfer {
	epoch, isContested := o.Release()
	return Transfer{Epoch: epoch, Contested: isContested, Revived: o.IsRevived(), From: "a"}
}

func recorded(o *Ownership) Transfer {
	p := Participant{Epoch: o.Epoch()}
	p.Jump()
	return Transfer{Epoch: p.Epoch, AfterCrash: true, Recorder: "a"}
}

// TestEpochFollowsTheClient forks a session again and again. Whichever copy the client uses must outrank the other one.
func TestEpochFollowsTheClient(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		used := NewOwnership()
		handOver := func(o *Ownership, maxMoves int) *Ownership {
			for range rapid.IntRange(0, maxMoves).Draw(t, "moves") {
				transfer := released(o)
				if err := transfer.Check(Holder{"a", o.Epoch(), true}); err != nil {
					t.Fatal(err)
				}
				o = transfer.Adopt(o.Epoch())
			}
			return o
		}
		// fork lets the client connect to one copy, after which all nodes drop the other.
		fork := func(chosen, other *Ownership) {
			before, stale := used.Epoch(), []Transfer{recorded(used), released(used)}
			used = chosen
			used.OnResume()
			used.OnStanza()
			if used.Epoch() <= max(other.Epoch(), before) || !used.MayRecord() {
				t.Fatalf("the client's copy is %+v after epoch %d, and the other %+v", used, before, other)
			}
			for _, transfer := range stale {
				if transfer.Check(Holder{"b", used.Epoch(), true}) == nil {
					t.Fatalf("%+v would replace %+v", transfer, used)
				}
			}
		}
		unacknowledged := func() (adopted, takenBack *Ownership) {
			back := released(used)
			back.TakenBack = true
			if takenBack = back.Adopt(0); takenBack.MayRecord() {
				t.Fatal("a contested copy may replace the record of the other")
			}
			return released(used).Adopt(used.Epoch()), takenBack
		}
		t.Repeat(map[string]func(*rapid.T){
			"the client moves on": func(*rapid.T) {
				adopted, takenBack := unacknowledged()
				fork(handOver(adopted, 3), takenBack)
			},
			"the client returns": func(*rapid.T) {
				adopted, takenBack := unacknowledged()
				fork(handOver(takenBack, 3), adopted)
			},
			"the holder stalls": func(*rapid.T) { fork(recorded(used).Adopt(used.Epoch()), handOver(used, JumpEpoch)) },
			"the holder stalls, and the client resumes beside its standby": func(*rapid.T) {
				standby := recorded(used).Adopt(used.Epoch())
				transfer := released(standby)
				transfer.Revived = true
				fork(transfer.Adopt(standby.Epoch()), handOver(used, JumpEpoch))
			},
			"the holder wins the client back": func(t *rapid.T) {
				standby := recorded(used).Adopt(used.Epoch())
				if used.OnNewMedia(); used.Epoch() <= standby.Epoch() {
					t.Fatalf("the standby's copy %+v outranks %+v", standby, used)
				}
			},
			"a revival misses the client": func(*rapid.T) {
				holder, standby := *used, recorded(used).Adopt(used.Epoch())
				standby.OnResume()
				fork(&holder, standby)
			},
		})
	})
}

func TestEpochsOfTheProtocol(t *testing.T) {
	for name, c := range map[string]struct {
		transfer Transfer
		want     [3]room.Epoch // on adoption, after the resumption, and after a stanza
	}{
		"hand-over":           {Transfer{Epoch: 11}, [3]room.Epoch{11, 11, 11}},
		"contested":           {Transfer{Epoch: 11, Contested: true}, [3]room.Epoch{11, 13, 13}},
		"revived, then moved": {Transfer{Epoch: 11, Contested: true, Revived: true}, [3]room.Epoch{11, 11, 267}},
		"taken back":          {Transfer{Epoch: 11, TakenBack: true}, [3]room.Epoch{10, 12, 12}},
		"outdated record":     {Transfer{Epoch: 264, AfterCrash: true}, [3]room.Epoch{11, 11, 267}},
	} {
		var got [3]room.Epoch
		o := c.transfer.Adopt(10)
		for i, step := range []func() bool{func() bool { return true }, o.OnResume, o.OnStanza} {
			changed := step()
			if got[i] = o.Epoch(); i > 0 && changed != (got[i] != got[i-1]) {
				t.Errorf("%s: step %d reports a change: %t", name, i, changed)
			}
		}
		if got != c.want {
			t.Errorf("%s: epochs %v, want %v", name, got, c.want)
		}
	}
}
