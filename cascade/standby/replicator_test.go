package standby

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// deliver passes frames to a store and returns its acknowledgement, if any.
func deliver(t interface{ Fatal(...any) }, k *Store, now time.Time, frames []wire.Frame) (answer wire.StandbyAck, due bool) {
	for _, f := range frames {
		switch f := f.(type) {
		case wire.StandbyRecord:
			f.Value = append([]byte(nil), f.Value...)
			answer, due, _ = k.Put(now, nodeA, f)
		case wire.StandbyDelta:
			var err error
			if answer, err = k.ApplyDelta(now, nodeA, f); err != nil {
				t.Fatal(err)
			}
			due = true
		}
	}
	return answer, due
}

// After any loss of frames, acknowledgements or the record, the store has the value by the third undisturbed push.
func TestReplicationConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k, token := NewStore(Limits{}), tokenOf(nodeA, 1)
		c := NewReplicator(token.String())
		now, undisturbed := start, 0
		value := ""
		for range rapid.IntRange(1, 30).Draw(t, "seconds") {
			now = now.Add(time.Second)
			if rapid.Bool().Draw(t, "changed") {
				value = fmt.Sprintf("%s of %v", value, now)
			}
			frames := c.Push(now, NewPrefix(nil), []byte("value "+value))
			undisturbed++
			switch rapid.IntRange(0, 6).Draw(t, "what") {
			case 0: // frames lost
				undisturbed = 0
				continue
			case 1: // the store loses the record
				k.Delete(nodeA, wire.StandbyDelete{Token: token.String()})
				undisturbed = 0
			}
			answer, due := deliver(t, k, now, frames)
			if due && rapid.IntRange(0, 4).Draw(t, "answered") > 0 {
				if c.HandleAck(answer.Sum) != (answer.Sum == emptyChecksum.add([]byte("value "+value)).sum()) {
					t.Fatal("the replicator considers a different value acknowledged")
				}
			}
		}
		for range 4 { // one of these pushes follows ackTimeout
			now = now.Add(ackTimeout)
			if answer, due := deliver(t, k, now, c.Push(now, NewPrefix(nil), []byte("value "+value+" end"))); due {
				c.HandleAck(answer.Sum)
			}
		}
		if got := take(k, token); string(got) != "value "+value+" end" {
			t.Fatalf("the store has %q, want %q", got, value)
		}
	})
}

// Changes are sent as deltas once the store has acknowledged the value, and in full after it has lost it.
func TestChangesAreSentAsDeltas(t *testing.T) {
	k, token := NewStore(Limits{}), tokenOf(nodeA, 1)
	c := NewReplicator(token.String())
	long := func(n int) []byte { return fmt.Appendf(nil, "%0100d %d", 0, n) }
	for n, want := range []string{"StandbyRecord", "StandbyDelta", "StandbyDelta", "", "StandbyRecord", "StandbyDelta"} {
		now := start.Add(time.Duration(n) * time.Second)
		value := long(n)
		switch n {
		case 3: // the standby restarts
			k.Close()
			value = long(2)
		case 4:
			if got := c.Push(now, NewPrefix(nil), value); fmt.Sprintf("%T", got[0]) != "wire.StandbyDelta" {
				t.Fatalf("%T", got[0])
			}
			c.HandleAck(0)
			now = now.Add(time.Second)
			value = long(4)
		}
		frames := c.Push(now, NewPrefix(nil), value)
		got := ""
		if len(frames) > 0 {
			got = fmt.Sprintf("%T", frames[0])[len("wire."):]
		}
		if got != want || len(frames) > 1 {
			t.Fatalf("second %d: %q, want %q", n, got, want)
		}
		if answer, due := deliver(t, k, now, frames); due && !c.HandleAck(answer.Sum) {
			t.Fatalf("second %d: the store does not have the value", n)
		}
	}
	if frames := c.Push(start.Add(RefreshInterval+5*time.Second), NewPrefix(nil), long(5)); len(frames) != 1 {
		t.Error("an unchanged value was not refreshed")
	}
}

func TestRefusedRecordBacksOff(t *testing.T) {
	k := NewStore(Limits{Records: 1})
	deliver(t, k, start, NewReplicator(tokenOf(nodeA, 1).String()).Push(start, NewPrefix(nil), []byte("first")))
	c := NewReplicator(tokenOf(nodeA, 2).String())
	pushes := 0
	for n := range 180 {
		now := start.Add(time.Duration(n) * time.Second)
		frames := c.Push(now, NewPrefix(nil), fmt.Appendf(nil, "value %d", n))
		pushes += len(frames)
		if answer, due := deliver(t, k, now, frames); due && c.HandleAck(answer.Sum) {
			t.Fatal("the full store accepted the record")
		}
	}
	if pushes != 3 {
		t.Errorf("%d pushes in three minutes, want 3", pushes)
	}
	if !c.Overdue(start.Add(time.Minute)) {
		t.Error("a refused record is not overdue")
	}
}

// Once the store has space, it gets the last value pushed.
func TestRetrySendsLatestValue(t *testing.T) {
	full, free := NewStore(Limits{Records: 1}), NewStore(Limits{})
	deliver(t, full, start, NewReplicator(tokenOf(nodeA, 1).String()).Push(start, NewPrefix(nil), []byte("first")))
	token := tokenOf(nodeA, 2)
	c := NewReplicator(token.String())
	answer, _ := deliver(t, full, start, c.Push(start, NewPrefix(nil), []byte("old")))
	c.HandleAck(answer.Sum)
	c.Push(start.Add(time.Second), NewPrefix(nil), []byte("new"))
	if c.Due(start.Add(refusalBackoff-1)) || !c.Due(start.Add(refusalBackoff)) {
		t.Error("the retry is not due after refusalBackoff")
	}
	deliver(t, free, start.Add(refusalBackoff), c.Refresh(start.Add(refusalBackoff)))
	if got := take(free, token); string(got) != "new" {
		t.Errorf("the store has %q", got)
	}
}

// A standby that sends no acknowledgements gets deltas until it is overdue, and then full values.
func TestSilentStandby(t *testing.T) {
	c := NewReplicator(tokenOf(nodeA, 1).String())
	for n := range 10 {
		now := start.Add(time.Duration(n) * time.Second)
		for _, f := range c.Push(now, NewPrefix(nil), fmt.Appendf(nil, "%0100d", n)) {
			if _, whole := f.(wire.StandbyRecord); whole != (n == 0 || n >= 3) {
				t.Fatalf("after %d s: %T", n, f)
			}
		}
		if c.Overdue(now) != (n >= 3) {
			t.Errorf("after %d s: overdue %v", n, c.Overdue(now))
		}
	}
}

// An unacknowledged value is retransmitted before its refresh is due, even if unchanged.
func TestUnackedValueIsRetransmitted(t *testing.T) {
	c := NewReplicator(tokenOf(nodeA, 1).String())
	for after, want := range map[time.Duration]int{ackTimeout - time.Second: 0, ackTimeout: 1} {
		c.Wipe()
		c.Push(start, NewPrefix(nil), []byte("value"))
		if got := len(c.Push(start.Add(after), NewPrefix(nil), []byte("value"))); got != want {
			t.Errorf("%d frames after %v, want %d", got, after, want)
		}
	}
}

// One second of changes to a participant with nine peers takes at most 100 bytes plus 50 per stream.
func TestDeltaSizeInAMeeting(t *testing.T) {
	p := &session.Participant{Room: "room@conference.example.org", Endpoint: "0123abcd"}
	p.Media.DTLS = make([]byte, 800)
	p.Occupancy.Presence = make([]byte, 2000)
	const others = 9
	for n := range 2 * others {
		ssrc := uint32(1000 + n)
		p.Media.Sent = append(p.Media.Sent, session.SentRTP{SSRC: ssrc, Index: 70_000})
		p.Media.SentRTCP = append(p.Media.SentRTCP, session.SentRTCP{SSRC: ssrc, Next: 1000})
		p.Forwarding.Slots = append(p.Forwarding.Slots, session.Slot{Kind: room.Video, SSRC: ssrc, RTX: ssrc + 100, Source: room.SourceName(fmt.Sprintf("%08x-v0", n)), Rewrite: session.Rewrite{Started: true, InSSRC: ssrc + 1, LastSeq: 100, LastTS: 5_000_000, LastPicture: 200, LastTL0: 9, LastSent: start, Packets: 70_000, Octets: 70_000_000}})
	}
	for n := range 4 {
		p.Media.Received = append(p.Media.Received, session.ReceivedRTP{SSRC: uint32(n), Index: 80_000, Window: [8]uint64{1<<64 - 1, 1<<64 - 1, 1<<64 - 1, 1<<64 - 1, 1<<64 - 1, 1<<64 - 1, 1<<64 - 1, 1<<64 - 1}})
		p.Media.ReceivedRTCP = append(p.Media.ReceivedRTCP, session.ReceivedRTCP{SSRC: uint32(n), Index: 900, Window: 1<<64 - 1})
	}
	k, c := NewStore(Limits{}), NewReplicator(tokenOf(nodeA, 1).String())
	size := 0
	for n := range 5 {
		now := start.Add(time.Duration(n) * time.Second)
		p.Minimize()
		value := session.Encode(p)
		all := len(value)
		frames := c.Push(now, NewPrefix(nil), value)
		if len(frames) != 1 {
			t.Fatalf("%d frames", len(frames))
		}
		size = len(wire.Append(nil, frames[0], wire.Version))
		answer, _ := deliver(t, k, now, frames)
		c.HandleAck(answer.Sum)
		t.Logf("second %d: %d bytes of %d", n, size, all)
		for i := range p.Media.Sent {
			p.Media.Sent[i].Index += 170
			p.Media.SentRTCP[i].Next++
			r := &p.Forwarding.Slots[i].Rewrite
			r.LastSeq += 170
			r.LastTS += 90_000
			r.LastPicture += 30
			r.LastTL0 += 8
			r.LastSent = now.Add(time.Second)
			r.Packets += 170
			r.Octets += 170_000
		}
		for i := range p.Media.Received {
			p.Media.Received[i].Index += 170
			p.Media.ReceivedRTCP[i].Index += 5
		}
	}
	if limit := 100 + 50*len(p.Media.Sent); size > limit {
		t.Errorf("a second takes %d bytes, want at most %d", size, limit)
	}
}

// A standby that lost the record refuses a delta while the full value is already in flight. It must still receive later changes.
func TestLateRefusalOfADelta(t *testing.T) {
	k, token := NewStore(Limits{}), tokenOf(nodeA, 1)
	c := NewReplicator(token.String())
	second := func(n int) (time.Time, []byte) {
		return start.Add(time.Duration(n) * time.Second), fmt.Appendf(nil, "%0100d", n)
	}
	push := func(n int) (wire.StandbyAck, bool) {
		now, value := second(n)
		return deliver(t, k, now, c.Push(now, NewPrefix(nil), value))
	}
	answer, _ := push(0)
	c.HandleAck(answer.Sum)
	k.Delete(nodeA, wire.StandbyDelete{Token: token.String()})
	refusal, _ := push(1) // a delta
	answer, _ = push(4)   // the acknowledgement is overdue, so the full value
	if refusal.Sum != 0 || answer.Sum == 0 {
		t.Fatalf("answers %v, %v", refusal, answer)
	}
	c.HandleAck(refusal.Sum)
	if !c.HandleAck(answer.Sum) {
		t.Fatal("the store does not have the value")
	}
	push(5)
	if _, want := second(5); string(take(k, token)) != string(want) {
		t.Error("a later change was not pushed")
	}
}

// The frames and checksums are those of the whole value, as a standby of any release computes them.
func TestPrefixedValueArrivesWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k, token := NewStore(Limits{}), tokenOf(nodeA, 1)
		c := NewReplicator(token.String())
		parts := [2][]byte{bytes.Repeat([]byte("occupant "), 100), bytes.Repeat([]byte("counter "), 100)}
		now := start
		for range 10 {
			now = now.Add(RefreshInterval)
			for i, part := range parts {
				from := rapid.IntRange(0, len(part)).Draw(t, "from")
				to := rapid.IntRange(from, len(part)).Draw(t, "to")
				put := bytes.Repeat(rapid.SliceOfN(rapid.Byte(), 0, 8).Draw(t, "put"), rapid.IntRange(0, 100).Draw(t, "times"))
				parts[i] = slices.Concat(part[:from], put, part[to:])
			}
			parts[1] = append(parts[1], 1) // a value is never empty
			frames := c.Push(now, NewPrefix(parts[0]), parts[1])
			if rapid.Bool().Draw(t, "repeated") {
				answer, _ := deliver(t, k, now, frames)
				c.HandleAck(answer.Sum)
				frames = c.Refresh(now)
			}
			answer, _ := deliver(t, k, now, frames)
			want, h := slices.Concat(parts[0], parts[1]), fnv.New64a()
			h.Write(want)
			if !bytes.Equal(k.Peek(token), want) || answer.Sum != h.Sum64() || !c.HandleAck(answer.Sum) {
				t.Fatalf("the store has %q with sum %x, want %q with %x", k.Peek(token), answer.Sum, want, h.Sum64())
			}
			if _, size := k.Len(); size != len(want) {
				t.Fatalf("the store counts %d bytes of %d", size, len(want))
			}
		}
	})
}

// Overwriting the prefix at both ends goes unnoticed, so neither reads it for a change behind it.
func TestUnchangedPrefixIsNotReadAgain(t *testing.T) {
	k, token := NewStore(Limits{}), tokenOf(nodeA, 1)
	c, prefix := NewReplicator(token.String()), NewPrefix(bytes.Repeat([]byte("occupant"), 1000))
	for n := range 5 {
		now := start.Add(time.Duration(n) * time.Second)
		answer, _ := deliver(t, k, now, c.Push(now, prefix, fmt.Appendf(nil, "counter %d", n)))
		if !c.HandleAck(answer.Sum) {
			t.Fatalf("second %d: the checksums differ", n)
		}
		if n == 1 {
			for i := range len(prefix.bytes) - checkpointInterval {
				prefix.bytes[i], k.Peek(token)[i] = 1, 2
			}
		}
	}
}
