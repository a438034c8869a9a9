package room

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// The room is locked on one side of a partition, long after that side has given up on the other. Occupants from before
// the partition stay; those who joined on the other side are checked again.
func TestLockDuringPartition(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(bravo, "00000001")
	b.settle()
	b.partition()
	b.sleep(40 * time.Second)
	b.apply(alpha, b.rooms[alpha].SetPeers(b.now, nil)) // the leases have expired
	b.sleep(20 * time.Second)
	b.write(alpha, keyPassword, "secret")
	b.join(bravo, "00000002")
	b.take()
	b.apply(alpha, b.rooms[alpha].SetPeers(b.now, []identity.Name{bravo}))
	b.heal()
	b.want(bravo, readmitEffects(b.take()[bravo]), "readmit 00000002 password")
	for range 3 {
		b.settle()
	}
	b.want(bravo, readmitEffects(b.take()[bravo]))
}

// The second lock's writer knows of an occupant who joined after the first lock, at a node that had not received it.
func TestSecondLockReadmitsWhoMissedTheFirst(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(bravo, "00000001")
	b.settle()
	b.partitioned = true
	b.write(alpha, keyPassword, "first")
	b.partitioned = false
	b.join(bravo, "00000002")
	for _, l := range b.inboxes[alpha] {
		if _, ok := l.message.(Ops); ok {
			if _, err := b.rooms[alpha].Receive(b.now, l.from, l.message); err != nil {
				t.Fatal(err)
			}
		}
	}
	b.inboxes[alpha] = nil
	b.write(alpha, keyPassword, "second")
	b.take()
	b.settle()
	b.want(bravo, readmitEffects(b.take()[bravo]), "readmit 00000002 password")
}

func TestPasswordChangeKeepsOccupants(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.write(alpha, keyPassword, "first")
	b.settle()
	b.join(bravo, "00000001")
	b.settle()
	b.write(alpha, keyPassword, "second")
	b.settle()
	b.write(alpha, keyMembersOnly, "1")
	b.write(alpha, keyPassword, "")
	b.settle()
	b.want(bravo, readmitEffects(b.take()[bravo]))
}

func TestJoinRacingWithLockIsReadmitted(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.write(alpha, keyMembersOnly, "1")
	b.join(bravo, "00000001")
	b.settle()
	b.want(bravo, readmitEffects(b.take()[bravo]), "readmit 00000001 membersonly")
}

// A moving occupant keeps the restrictions that it passed, and is checked for the others.
func TestMoveKeepsPassedRestrictions(t *testing.T) {
	b := newHarness(t, alpha, bravo, delta)
	b.join(bravo, "00000001") // predates the lock
	b.settle()
	b.write(alpha, keyPassword, "secret")
	b.partitioned = true
	b.join(delta, "00000002") // delta has not received the lock
	b.partitioned = false
	b.take()
	for at, id := range map[identity.Name]EndpointID{bravo: "00000001", delta: "00000002"} {
		o := b.rooms[at].local.occupants[id].Occupant
		o.Epoch++
		o.Admitted = nil
		b.apply(alpha, b.rooms[alpha].Put(b.now, o))
	}
	b.want(alpha, readmitEffects(b.take()[alpha]), "readmit 00000002 password")
	// Only the occupant who passed is recorded as admitted under the current context.
	if o, _ := b.rooms[alpha].Occupant("00000001"); !o.Admitted.Covers(b.rooms[alpha].store.context) {
		t.Errorf("admitted under %v", o.Admitted)
	}
	if o, _ := b.rooms[alpha].Occupant("00000002"); o.Admitted.Covers(b.rooms[alpha].store.context) {
		t.Errorf("awaits readmission but is admitted under %v", o.Admitted)
	}
}

// An occupant who passed a lock is not checked again when the lock arrives at its new node.
func TestMoveToNodeThatMissedTheLock(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.partitioned = true
	b.write(alpha, keyPassword, "secret")
	b.join(alpha, "00000001")
	o := b.rooms[alpha].local.occupants["00000001"].Occupant
	o.Epoch++
	b.apply(bravo, b.rooms[bravo].Put(b.now, o))
	b.join(bravo, "00000002")
	b.partitioned = false
	b.settle()
	b.want(bravo, readmitEffects(b.take()[bravo]), "readmit 00000002 password")
}

// The caller has found that the occupant may stay.
func TestReadmissionSurvivesMove(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.write(alpha, keyPassword, "secret")
	b.join(bravo, "00000001")
	b.settle()
	o := b.rooms[bravo].local.occupants["00000001"].Occupant
	o.Admitted = b.rooms[bravo].Snapshot().Context
	b.apply(bravo, b.rooms[bravo].Put(b.now, o))
	b.take()
	o.Epoch++
	b.settle()
	b.apply(alpha, b.rooms[alpha].Put(b.now, o))
	b.want(alpha, readmitEffects(b.take()[alpha]))
}

func readmitEffects(effects []Effect) []Effect {
	var out []Effect
	for _, e := range effects {
		if _, ok := e.(Readmit); ok {
			out = append(out, e)
		}
	}
	return out
}
