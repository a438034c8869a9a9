package standby

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func ceilingsAt(index uint64) session.Ceilings {
	p := session.Participant{Media: session.Media{LocalKey: []byte{1}, Sent: []session.SentRTP{{SSRC: 1, Index: index}}}}
	return p.Ceilings()
}

// oldestIndex returns the index of the oldest record that is reserved, or a huge number.
func oldestIndex(rs *Reservations) uint64 {
	lowest := session.NoCeiling
	for _, c := range rs.Ceilings() {
		lowest = min(lowest, c.RTP(1))
	}
	return lowest - session.JumpRTP - 1
}

// Whatever is delayed or lost, no acknowledgement releases a record that the standby has, or has lent.
func TestAcknowledgementsReleaseNoLentRecord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		store, token := NewStore(Limits{}), tokenOf(nodeA, 1)
		replicator := NewReplicator(token.String())
		var rs Reservations
		var frames []wire.Frame
		var acks []uint64
		var lent [][]byte
		var index uint64
		now := start
		steps := []string{"push", "deliver", "ack", "push", "deliver", "ack", "refresh", "erase", "lend", "settle", "relink"}
		send := func(sent []wire.Frame, c session.Ceilings) {
			if len(sent) > 0 {
				rs.Add(now, nodeB, replicator.LastUpdate(), c)
				frames = append(frames, sent...)
			}
		}
		for _, step := range rapid.SliceOfN(rapid.SampledFrom(steps), 200, 200).Draw(t, "steps") {
			switch {
			case step == "push":
				index++
				now = now.Add(time.Second)
				send(replicator.Push(now, NewPrefix(nil), fmt.Append(nil, index)), ceilingsAt(index))
			case step == "refresh":
				now = now.Add(RefreshInterval)
				send(replicator.Refresh(now), ceilingsAt(index))
			case step == "erase":
				send(replicator.Erase(), session.Ceilings{})
				replicator.Wipe()
			case step == "deliver" && len(frames) > 0:
				ack, _ := deliver(t, store, now, frames[:1])
				frames = frames[1:]
				acks = append(acks, ack.Sum)
			case step == "ack" && len(acks) > 0:
				replicator.HandleAck(acks[0])
				rs.HandleAck(now, nodeB, acks[0])
				acks = acks[1:]
			case step == "lend":
				value, _ := store.Lend(token, nodeC)
				lent = append(lent, value)
			case step == "settle":
				store.Settle(token, nodeC)
			case step == "relink":
				frames, acks = nil, nil
			}
			for _, value := range append(lent, store.Peek(token)) {
				if value != nil && !isReserved(&rs, value) {
					t.Fatalf("record %q is released", value)
				}
			}
		}
	})
}

func isReserved(rs *Reservations, value []byte) bool {
	index, err := strconv.ParseUint(string(value), 10, 64)
	return err == nil && slices.ContainsFunc(rs.Ceilings(), func(c session.Ceilings) bool { return c.RTP(1) == index+session.JumpRTP+1 })
}

func TestAcknowledgedRecordReplacesEarlierOnes(t *testing.T) {
	for name, c := range map[string]struct {
		to      identity.Name
		isDelta bool
		oldest  uint64
		expired bool
	}{
		"a delta releases them":              {nodeB, true, 2, false},
		"a full value lets them expire":      {nodeB, false, 1, true},
		"another standby says nothing of it": {nodeC, false, 1, false},
	} {
		var rs Reservations
		rs.Add(start, nodeB, Update{Sum: 1}, ceilingsAt(1))
		rs.Add(start, c.to, Update{Sum: 2, IsDelta: c.isDelta}, ceilingsAt(2))
		rs.Add(start, c.to, Update{Sum: 3, IsDelta: true}, ceilingsAt(3))
		rs.HandleAck(start, nodeA, 3) // it was sent nothing
		rs.HandleAck(start, c.to, 2)
		if expired := rs.Expire(start, nil); oldestIndex(&rs) != c.oldest || expired != c.expired {
			t.Errorf("%s: the oldest record is %d; expired: %t", name, oldestIndex(&rs), expired)
		}
	}
}

func TestClientReleasesAnExpiredRecord(t *testing.T) {
	at := func(second int) time.Time { return start.Add(time.Duration(second) * time.Second) }
	for name, c := range map[string]struct {
		acked, noticed, media, signalling, resumed int
		released                                   bool
	}{
		"it has stayed":                   {0, 20, 23, 23, -1, true},
		"the record still has keys":       {0, 19, 23, 23, -1, false},
		"the record has arrived late":     {5, 24, 27, 27, -1, false},
		"its media may be in transit":     {0, 20, 22, 23, -1, false},
		"its signalling may be":           {0, 20, 23, 22, -1, false},
		"the holder was paused":           {0, 40, 41, 41, -1, false},
		"it has resumed meanwhile":        {0, 20, 35, 35, 5, false},
		"a revived transport has ended":   {0, 20, 36, 36, 5, true},
		"it resumes again and again":      {0, 20, 51, 51, 50, true},
		"it has resumed since the expiry": {0, 20, 50, 50, 25, false},
	} {
		var rs Reservations
		rs.Add(start, nodeB, Update{Sum: 1}, ceilingsAt(1))
		rs.HandleAck(at(c.acked), nodeB, 1)
		rs.Expire(at(c.noticed), nil)
		rs.HandleClient(Client{MediaAt: at(c.media), SignallingAt: at(c.signalling), ResumedAt: at(c.resumed)})
		if released := len(rs.Standbys()) == 0; released != c.released {
			t.Errorf("%s: released: %t", name, released)
		}
	}
}

func TestLateAcknowledgementRenewsAnExpiredRecord(t *testing.T) {
	var rs Reservations
	rs.Add(start, nodeB, Update{Sum: 1}, ceilingsAt(1))
	now := start.Add(maxRecordAge)
	rs.Expire(now, nil)
	rs.HandleAck(now, nodeB, 1)
	if rs.Expire(now, nil) {
		t.Error("a record that has just been stored is expired")
	}
}

func TestRecordsWithoutKeysReserveNothing(t *testing.T) {
	var rs Reservations
	for range maxReservations {
		rs.Add(start, nodeB, Update{Sum: 1}, session.Ceilings{})
	}
	if !rs.IsFull() || len(rs.Standbys()) > 0 {
		t.Errorf("full: %t; standbys: %v", rs.IsFull(), rs.Standbys())
	}
	if rs.Expire(start.Add(maxRecordAge), nil) || rs.IsFull() {
		t.Error("they wait for the client")
	}
}
