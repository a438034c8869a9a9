package room

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// A higher epoch takes over without a stanza, and the record with the lower epoch does not come back.
func TestMove(t *testing.T) {
	for name, first := range map[string]identity.Name{"removal first": alpha, "arrival first": bravo} {
		t.Run(name, func(t *testing.T) {
			b := newHarness(t, alpha, bravo, delta)
			b.join(alpha, "00000001")
			b.settle()
			b.take()
			o := b.rooms[alpha].local.occupants["00000001"].Occupant
			o.Epoch++
			arrive := func() { b.apply(bravo, b.rooms[bravo].Put(b.now, o)) }
			leave := func() {
				b.apply(alpha, b.rooms[alpha].Remove(b.now, Removal{Endpoint: "00000001", Cause: Moved}))
			}
			if first == alpha {
				leave()
				b.settle()
				arrive()
			} else {
				arrive()
				b.settle()
				leave()
			}
			b.settle()
			b.want(delta, b.take()[delta], "changed bravoaaaaa 00000001")
			b.apply(bravo, b.rooms[bravo].Remove(b.now, Removal{Endpoint: "00000001", Cause: ByItself}))
			b.settle()
			b.want(delta, b.take()[delta], "vanished bravoaaaaa 00000001 1")
		})
	}
}

// The node with the lower epoch is told, and no node shows its record when the higher epoch ends.
func TestMoveLeavesStaleRecord(t *testing.T) {
	b := newHarness(t, alpha, bravo, delta)
	b.join(alpha, "00000001")
	b.settle()
	b.take()
	o := b.rooms[alpha].local.occupants["00000001"].Occupant
	o.Epoch++
	b.apply(bravo, b.rooms[bravo].Put(b.now, o))
	b.settle()
	b.want(alpha, b.take()[alpha], "changed bravoaaaaa 00000001", "evict 00000001 7")
	b.apply(bravo, b.rooms[bravo].Remove(b.now, Removal{Endpoint: "00000001", Cause: ByItself}))
	b.settle()
	b.want(delta, b.take()[delta], "vanished bravoaaaaa 00000001 1", "stale alphaaaaaa 00000001", "stale alphaaaaaa 00000001") // at once, and at the next digest
	if len(b.rooms[delta].Occupants()) > 0 {
		t.Error("the stale record is visible")
	}
}

// Only a higher epoch of the same occupancy ends a local occupant.
func TestTombstoneEvictsOnlyLowerEpoch(t *testing.T) {
	b := newHarness(t, alpha)
	b.join(alpha, "00000001")
	b.settle()
	b.take()
	r := b.rooms[alpha]
	o := r.local.occupants["00000001"].Occupant
	bury := func(id EndpointID, epoch Epoch, joined Time) {
		b.apply(alpha, r.ApplyTombstone(b.now, Tombstone{Endpoint: id, Epoch: epoch, Joined: joined}))
	}
	bury("00000002", 9, o.Joined)
	bury(o.Endpoint, o.Epoch, o.Joined)
	bury(o.Endpoint, 5, o.Joined-1)
	b.want(alpha, b.take()[alpha])
	bury(o.Endpoint, 9, o.Joined)
	b.want(alpha, b.take()[alpha], "vanished alphaaaaaa 00000001 4", "evict 00000001 4")
}

func TestDeparturesAreRememberedForAMinute(t *testing.T) {
	b := newHarness(t, alpha)
	b.join(alpha, "00000001")
	r := b.rooms[alpha]
	if r.Departed("00000001") {
		t.Error("an occupant counts as departed")
	}
	r.Remove(b.now, Removal{Endpoint: "00000001", Cause: ByItself})
	for _, after := range []time.Duration{digestInterval, gracePeriod, gracePeriod + 2*digestInterval} {
		r.Tick(b.now.Add(after))
		if got := r.Departed("00000001"); got != (after <= gracePeriod) {
			t.Errorf("departed after %v: %v", after, got)
		}
	}
}

// An occupant who moves and arrives nowhere vanishes after the grace period.
func TestUnfinishedMoveExpires(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.settle()
	b.take()
	b.apply(alpha, b.rooms[alpha].Remove(b.now, Removal{Endpoint: "00000001", Cause: Moved}))
	b.runFor(gracePeriod - 4*time.Second)
	b.want(bravo, b.take()[bravo])
	b.runFor(5 * time.Second)
	told := b.take()
	b.want(bravo, told[bravo], "vanished alphaaaaaa 00000001 4")
	b.want(alpha, told[alpha], "vanished alphaaaaaa 00000001 4")
}

// The occupant who joined first stays on both sides, and the other is evicted.
func TestDuplicateEndpointID(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.partition()
	b.join(bravo, "00000001")
	b.now = b.now.Add(time.Second)
	b.join(alpha, "00000001")
	b.take()
	b.heal()
	told := b.take()
	b.want(alpha, occupantEffects(told[alpha]), "vanished alphaaaaaa 00000001 5conflict", "appeared bravoaaaaa 00000001", "evict 00000001 5conflict")
	b.want(bravo, occupantEffects(told[bravo]))
}

// The occupants of an unreachable node stay for a minute. If the node returns in time, nothing changes.
func TestGracePeriod(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.join(alpha, "00000002")
	b.settle()
	b.take()
	b.partition()
	b.sleep(gracePeriod - time.Second)
	b.heal()
	b.want(bravo, occupantEffects(b.take()[bravo]))
	b.partition()
	b.sleep(gracePeriod + time.Second)
	b.want(bravo, occupantEffects(b.take()[bravo]), "vanished alphaaaaaa 00000001 4", "vanished alphaaaaaa 00000002 4")
	b.heal()
	b.want(bravo, occupantEffects(b.take()[bravo]), "appeared alphaaaaaa 00000001", "appeared alphaaaaaa 00000002")
}

// The occupants that a restarted node no longer has vanish after the grace period, unless another node has them by
// then.
func TestRestartWithinGracePeriod(t *testing.T) {
	for name, sendsEnd := range map[string]bool{"with the room": false, "without the room": true} {
		t.Run(name, func(t *testing.T) {
			b := newHarness(t, bravo, alpha)
			b.join(alpha, "00000001")
			b.join(alpha, "00000002")
			b.settle()
			b.take()
			o := b.rooms[alpha].local.occupants["00000001"].Occupant
			o.Epoch++
			if sendsEnd {
				delete(b.rooms, alpha)
				effects, err := b.rooms[bravo].Receive(b.now, alpha, End{})
				if err != nil {
					t.Fatal(err)
				}
				b.apply(bravo, effects)
			} else {
				b.rooms[alpha] = NewReplica(Config{Schema: testSchema, Self: alpha, Room: "room", Incarnation: uint64(At(b.now))})
				b.apply(alpha, b.rooms[alpha].SetReachable(b.now, []identity.Name{bravo}))
				b.apply(alpha, b.rooms[alpha].SetPeers(b.now, []identity.Name{bravo}))
			}
			b.settle()
			b.want(bravo, b.take()[bravo])
			b.apply(bravo, b.rooms[bravo].Put(b.now, o))
			b.runFor(gracePeriod)
			b.want(bravo, b.take()[bravo], "changed bravoaaaaa 00000001", "vanished alphaaaaaa 00000002 4")
		})
	}
}

// When a node leaves the room, its occupants vanish without a grace period.
func TestPeerLeavesRoom(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.settle()
	b.take()
	late := []Message{
		Digest{Mine: b.rooms[alpha].Version()},
		Snapshot{b.rooms[alpha].Version(), 0, 1, []Occupant{b.rooms[alpha].local.occupants["00000001"].Occupant}},
	}
	b.apply(alpha, b.rooms[alpha].Leave(b.now))
	if b.rooms[alpha].Tick(b.now) != nil || !b.rooms[alpha].Next().IsZero() {
		t.Error("a replica does something after it has left")
	}
	delete(b.rooms, alpha)
	b.settle()
	b.want(bravo, b.take()[bravo], "vanished alphaaaaaa 00000001 4", "state [sequencer]", "sequencer bravoaaaaa")
	for _, m := range late {
		if _, err := b.rooms[bravo].Receive(b.now, alpha, m); err != nil || len(b.rooms[bravo].Occupants()) > 0 || !b.rooms[bravo].peers.byName[alpha].ended {
			t.Errorf("a message from before the End brings the node back: %T, %v", m, err)
		}
	}
	if v := b.rooms[bravo].peers.knownVersions; len(v) > 0 {
		t.Errorf("remembers %v", v)
	}

	// The node returns with a slower clock.
	b.rooms[alpha] = NewReplica(Config{Schema: testSchema, Self: alpha, Room: "room", Incarnation: 7})
	b.apply(alpha, b.rooms[alpha].SetReachable(b.now, []identity.Name{bravo}))
	b.apply(alpha, b.rooms[alpha].SetPeers(b.now, []identity.Name{bravo}))
	b.join(alpha, "00000002")
	b.settle()
	b.want(bravo, occupantEffects(b.take()[bravo]), "appeared alphaaaaaa 00000002")
}

// A reachable node that sends nothing may have restarted without the room.
func TestSilentPeerTimesOut(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.settle()
	b.take()
	delete(b.rooms, alpha)
	b.sleep(silenceTimeout + gracePeriod)
	b.want(bravo, b.take()[bravo], "state [sequencer]", "sequencer bravoaaaaa", "vanished alphaaaaaa 00000001 4")
}

// A node that the directory no longer lists remains a peer until it has been silent for longer than the grace period.
func TestUnlistedPeerExpires(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.settle()
	b.take()
	b.apply(bravo, b.rooms[bravo].SetPeers(b.now, nil))
	for range 15 {
		b.settle()
	}
	b.want(bravo, b.take()[bravo])
	delete(b.rooms, alpha)
	b.sleep(peerExpiry + 10*time.Second)
	if n := len(b.rooms[bravo].peers.byName); n > 0 {
		t.Errorf("%d peers after silence", n)
	}
}

// A node that was unreachable for a while gets time to send something.
func TestReachableAgainResetsSilenceTimeout(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.settle()
	b.take()
	r := b.rooms[bravo]
	r.SetReachable(b.now, []identity.Name{delta})
	b.now = b.now.Add(9 * time.Second)
	r.Tick(b.now)
	r.SetReachable(b.now, []identity.Name{alpha})
	r.Tick(b.now)
	if !r.peers.isAvailable(alpha) {
		t.Error("counts as silent for the time when it was unreachable")
	}
}

// The caller gets one Evict, whatever happens before it removes the occupant.
func TestEvictedOnce(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.write(alpha, FieldKick.Key+"00000001", Kick{At: b.rooms[alpha].Stamp(b.now)}.Value())
	b.want(alpha, occupantEffects(b.take()[alpha]), "appeared alphaaaaaa 00000001", "vanished alphaaaaaa 00000001 2", "evict 00000001 2")
	b.apply(alpha, b.rooms[alpha].Put(b.now, Occupant{Endpoint: "00000001", Presence: []byte("<a/>")}))
	b.settle()
	b.want(alpha, occupantEffects(b.take()[alpha]))
}

// Messages of an occupant who uses another's id are not delivered.
func TestImpostor(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	effects, err := b.rooms[alpha].Receive(b.now, bravo, Ops{b.rooms[bravo].Version().Incarnation, 1, []Op{
		{Put: &Occupant{Endpoint: "00000001", Joined: At(b.now) + 99, Epoch: 1}},
		{Say: &Utterance{From: "00000001", ID: "it is me"}},
		{Say: &Utterance{From: "00000002", ID: "me too"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	b.want(alpha, occupantEffects(effects))
}
