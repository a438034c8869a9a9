package repair

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/link/internal/congestion"
)

const (
	ms  = time.Millisecond
	rtt = 100 * ms
)

var start = time.Unix(1_800_000_000, 0)

type unlimited struct{}

func (unlimited) Congested() bool                     { return false }
func (unlimited) AllowRetransmit(time.Time, int) bool { return true }

// path joins a sender and a receiver.
type path struct {
	now       time.Time
	sender    *Sender
	receiver  *Receiver
	drop      func(Packet) bool
	inFlight  map[time.Time][]Packet
	sent      map[Kind]int
	delivered []string
}

func newPath(limiter Limiter, drop func(Packet) bool) *path {
	p := &path{now: start, drop: drop, inFlight: map[time.Time][]Packet{}, sent: map[Kind]int{}}
	p.sender, p.receiver = NewSender(start, limiter, p.send), NewReceiver(start.Add(-time.Hour), p.send)
	return p
}

func (p *path) send(packet Packet) {
	p.sent[packet.Kind]++
	if !p.drop(packet) {
		packet.Body = bytes.Clone(packet.Body)
		arrival := p.now.Add(rtt / 2)
		p.inFlight[arrival] = append(p.inFlight[arrival], packet)
	}
}

func (p *path) run(d time.Duration) {
	for range d / ms {
		p.now = p.now.Add(ms)
		for _, packet := range p.inFlight[p.now] {
			if packet.Kind == KindFeedback {
				p.sender.HandleFeedback(p.now, rtt, packet)
			} else if body := p.receiver.Receive(p.now, packet); body != nil {
				p.delivered = append(p.delivered, string(body))
			}
		}
		p.sender.Tick(p.now, rtt)
		p.receiver.Tick(p.now, rtt)
	}
}

// TestEveryPacketArrivesOnce loses any originals and parity, and some retransmissions and feedback, while the sequence number wraps.
func TestEveryPacketArrivesOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		lostOriginals, lostRepairs := 0, 0
		p := newPath(unlimited{}, func(packet Packet) bool {
			lost := rapid.IntRange(0, 4).Draw(t, "fate") == 4
			switch {
			case !lost || packet.Kind == KindParity:
			case packet.Kind == KindData:
				lostOriginals++
			default:
				lostRepairs++
				return lostRepairs <= 3
			}
			return lost
		})
		const first = math.MaxUint32 - 20
		p.sender.history, p.sender.last.next, p.receiver.state.next = buffer{first: first, next: first}, first, first
		var want []string
		for i := range rapid.IntRange(1, 100).Draw(t, "packets") {
			want = append(want, fmt.Sprintf("%03d%*d", i, rapid.IntRange(2, MaxBody-3).Draw(t, "size"), i))
			p.sender.Send(p.now, []byte(want[i]))
			p.run(time.Duration(rapid.IntRange(0, 4).Draw(t, "pause")) * ms)
		}
		p.run(2 * time.Second)
		slices.Sort(p.delivered)
		if !slices.Equal(p.delivered, want) {
			t.Fatalf("%d of %d packets arrived, or other ones", len(p.delivered), len(want))
		}
		if loss := p.sender.Loss(); loss.Lost != uint64(lostOriginals) || loss.Unrecovered != 0 {
			t.Errorf("%+v, want %d lost", loss, lostOriginals)
		}
		if !p.sender.Deadline(rtt).IsZero() || !p.receiver.Deadline().IsZero() {
			t.Error("an idle link keeps a timer")
		}
	})
}

func TestParityNeedsNoRoundTrip(t *testing.T) {
	for lost := range uint32(3) {
		p := newPath(unlimited{}, func(packet Packet) bool { return packet.Kind == KindData && packet.Seq == lost })
		p.sender.loss.add(start, 100, 1, 0)
		want := []string{"audio", "much longer video", "z"}
		for _, body := range want {
			p.sender.Send(p.now, []byte(body))
		}
		p.run(rtt/2 + maxBlockDuration)
		slices.Sort(p.delivered)
		if !slices.Equal(p.delivered, want) {
			t.Errorf("without packet %d: %q", lost, p.delivered)
		}
	}
}

func TestUnrecoverableLossIsReported(t *testing.T) {
	p := newPath(unlimited{}, func(packet Packet) bool { return packet.Kind != KindFeedback && packet.Seq == 5 })
	for range 200 {
		p.sender.Send(p.now, []byte("x"))
	}
	p.run(2 * rtt)
	if got, want := p.receiver.OldestGap(), start.Add(rtt/2); !got.Equal(want) {
		t.Errorf("acknowledgements wait for a gap since %v, want %v", got, want)
	}
	p.run(2 * time.Second)
	if loss := p.sender.Loss(); loss.Unrecovered != 1 || math.Abs(loss.AfterRepair-0.005) > 0.001 || !p.receiver.OldestGap().IsZero() {
		t.Errorf("%+v", loss)
	}
	if got := p.sent[KindRetransmission]; got != maxRetransmits {
		t.Errorf("%d retransmissions", got)
	}
}

func TestFeedbackCannotAmplify(t *testing.T) {
	const packets = 1000
	p := newPath(new(congestion.Controller), func(Packet) bool { return true })
	for range packets {
		p.sender.Send(p.now, make([]byte, MaxBody))
	}
	handle := func(seq uint32, f feedback) bool {
		_, ok := p.sender.HandleFeedback(p.now, rtt, Packet{Kind: KindFeedback, Seq: seq, Body: f.append(nil)})
		return ok
	}
	everything := feedback{next: packets, missing: []seqRange{{0, packets}}}
	if handle(1, feedback{next: packets + 1}) || handle(1, feedback{missing: []seqRange{{0, maxMissing + 1}}}) {
		t.Error("impossible feedback counts")
	}
	for seq := range uint32(2000) {
		if !handle(seq+1, everything) || handle(seq+1, everything) {
			t.Fatal("feedback must count exactly once")
		}
		p.run(ms)
	}
	if got := p.sent[KindRetransmission]; got == 0 || got > packets/5 {
		t.Errorf("%d retransmissions", got)
	}
}

func TestCodecAuthenticates(t *testing.T) {
	codec := NewCodec([KeySize]byte{1, 2, 3, 4, 5})
	datagram := codec.Append(nil, Packet{Kind: KindFeedback, Seq: 6, Timestamp: 7, Body: []byte{8}})
	if p, ok := codec.Parse(datagram); !ok || p.Seq != 6 || p.Timestamp != 7 || !bytes.Equal(p.Body, []byte{8}) {
		t.Errorf("%+v, %v", p, ok)
	}
	if _, ok := NewCodec([KeySize]byte{1, 2, 3, 4, 6}).Parse(datagram); ok {
		t.Error("another key is accepted")
	}
	for i := range datagram {
		changed := bytes.Clone(datagram)
		changed[i] ^= 1
		_, okChanged := codec.Parse(changed)
		_, okCut := codec.Parse(datagram[:i])
		if okChanged || okCut {
			t.Errorf("byte %d is not protected", i)
		}
	}
}

func TestAcksWaitForRepair(t *testing.T) {
	var got []string
	q := NewAckQueue(func(p Packet) { got = append(got, string(bytes.Join(slices.Collect(Acks(p.Body)), nil))) })
	gap, none := start.Add(2*ms), time.Time{}
	for i, ack := range []string{"A", "B", "C", "D", "\x80"} {
		q.Push(start.Add(time.Duration(i)*ms), []byte(ack))
	}
	q.Tick(start.Add(5*ms), rtt, gap)
	q.Tick(start.Add(rtt), rtt, gap)
	q.Push(start.Add(rtt), []byte("E"))
	q.Tick(start.Add(rtt), rtt, none)
	q.Push(start.Add(rtt), []byte("F"))
	q.Tick(start.Add(rtt+rtt/4), rtt, none) // too soon after the last bundle
	if want := []string{"\x80", "BA", "EDC"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestPacketPathAllocatesNothing(t *testing.T) {
	now, codec, body := start, NewCodec([KeySize]byte{}), make([]byte, MaxBody)
	var datagram []byte
	var sender *Sender
	receiver := NewReceiver(now, func(p Packet) { sender.HandleFeedback(now, rtt, p) })
	sender = NewSender(now, unlimited{}, func(p Packet) {
		datagram = codec.Append(datagram[:0], p)
		if p, _ := codec.Parse(datagram); p.Kind != KindData || p.Seq%20 != 0 {
			receiver.Receive(now, p)
		}
	})
	if allocs := testing.AllocsPerRun(10, func() {
		for range 1000 {
			now = now.Add(ms)
			sender.Send(now, body)
			receiver.Tick(now, rtt)
		}
	}); allocs > 0 {
		t.Errorf("%v allocations for 1000 packets", allocs)
	}
}

// FuzzPacket gives both ends whatever a member could authenticate.
func FuzzPacket(f *testing.F) {
	f.Add(uint32(1), uint32(0), (&feedback{next: 3, missing: []seqRange{{1, 1}}}).append(nil))
	f.Add(uint32(0), uint32(3<<16|0xffff), []byte{0, 9, 1})
	f.Add(uint32(math.MaxInt32), uint32(math.MaxUint32), []byte{})
	f.Fuzz(func(t *testing.T, seq, timestamp uint32, body []byte) {
		for kind := KindData; kind <= KindSkip; kind++ {
			p := newPath(unlimited{}, func(packet Packet) bool { return packet.Seq == 1 })
			for range 3 {
				p.sender.Send(p.now, []byte("packet"))
			}
			p.inFlight[start.Add(60*ms)] = []Packet{{kind, seq, timestamp, body}}
			p.run(2 * rtt)
			if len(p.receiver.missing) > maxMissing || p.sender.history.len() < 0 {
				t.Errorf("%d missing, %d kept", len(p.receiver.missing), p.sender.history.len())
			}
		}
		if len(slices.Concat(slices.Collect(Acks(body))...)) > len(body) {
			t.Error("a bundle holds more than its size")
		}
	})
}

func TestFeedbackLeavesEarlyUnlessAPacketMayBeReordered(t *testing.T) {
	sent := 0
	r := NewReceiver(start, func(Packet) { sent++ })
	for _, step := range []struct {
		at   time.Duration
		seq  uint32
		want int
	}{{0, 0, 1}, {17 * ms, 1, 1}, {18 * ms, 2, 2}, {40 * ms, 4, 2}, {41 * ms, 3, 3}} {
		r.Receive(start.Add(step.at), Packet{Kind: KindData, Seq: step.seq, Body: []byte("x")})
		r.Tick(start.Add(step.at), rtt)
		if sent != step.want {
			t.Errorf("%d feedback packets after %v, want %d", sent, step.at, step.want)
		}
	}
}
