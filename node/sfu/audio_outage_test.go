package sfu

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// spacingEgress holds copies back for their delay, as the edge does.
type spacingEgress struct {
	*recordingEgress
	due map[time.Time][][]byte // by tick
}

func (e *spacingEgress) Repeat(now time.Time, b []byte, after []time.Duration, _ *[]byte) error {
	for _, d := range after {
		at := now.Add((d + audioPacketInterval - 1).Truncate(audioPacketInterval))
		e.due[at] = append(e.due[at], b)
	}
	return e.SendRTP(b)
}

// outageListener hears one speaker over a lossy downlink. Like Firefox, it sends TWCC feedback but no audio NACKs.
type outageListener struct {
	*client
	speaker  *client
	out      *spacingEgress
	pipe     *wan.Pipe
	recorder *twcc.Recorder
	seen     map[uint16]bool
}

func newOutageListener(t *testing.T, seed uint64) *outageListener {
	r := newRig(t)
	l := &outageListener{speaker: r.join(1, 1), client: r.newClient(2), recorder: twcc.New(9), seen: map[uint16]bool{}}
	l.pipe = wan.NewPipe(wan.Impairment{}, seed)
	l.out = &spacingEgress{l.egress, map[time.Time][][]byte{}}
	l.Participant = r.room.Join(r.now, l.id, l.out)
	l.Connected(r.now)
	l.setConstraints(0, 0)
	return l
}

// listen returns the share of the speech that did not arrive within 160 ms of its time.
func (l *outageListener) listen(d time.Duration, loss float64, outage time.Duration) float64 {
	r := l.r
	l.pipe.Set(r.now, wan.Impairment{Delay: 40 * time.Millisecond, Loss: loss, Outage: outage})
	inTime := 0
	for range d / audioPacketInterval {
		l.speaker.send(append(l.speaker.audioPacket(speechLevel), make([]byte, 80)...))
		for _, b := range append(l.out.due[r.now], l.out.rtp...) {
			l.pipe.Push(r.now, b)
		}
		l.out.rtp = nil
		for b, ok := l.pipe.Pop(r.now); ok; b, ok = l.pipe.Pop(r.now) {
			var p rtp.Packet
			if p.Unmarshal(b) != nil || p.PayloadType != 111 || l.seen[p.SequenceNumber] {
				continue
			}
			l.seen[p.SequenceNumber] = true
			l.recorder.Record(binary.BigEndian.Uint16(p.GetExtension(5)), r.now)
			if l.speaker.ts[3]-p.Timestamp <= 48*(40+160) {
				inTime++
			}
		}
		for l.recorder.Due(r.now) {
			l.RTCP(l.recorder.AppendFeedback(nil, 1, r.now), r.now)
		}
		r.wait(audioPacketInterval)
	}
	return 1 - float64(inTime)/float64(d/audioPacketInterval)
}

// Copies outlast outages of 80 ms, also if isolated losses came first and have started copies without a delay. They
// end a minute after the outages.
func TestCopiesOutlastOutages(t *testing.T) {
	for seed, isolatedLoss := range []float64{0, 0, 0.1} {
		l := newOutageListener(t, uint64(seed))
		l.listen(4*time.Second, isolatedLoss, 0)
		if l.down.redundancy.delays[1] != 0 {
			t.Errorf("seed %d: copies are delayed without outages", seed)
		}
		l.listen(4*time.Second, 0.1, 80*time.Millisecond)
		missed := l.listen(20*time.Second, 0.1, 80*time.Millisecond)
		if missed > 0.01 || l.down.estimator.Estimate() != 0 {
			t.Errorf("seed %d: %.1f %% missed, with an estimate of %d", seed, 100*missed, l.down.estimator.Estimate())
		}
		if l.down.estimator.DropsOut(l.r.now.Add(time.Minute)) {
			t.Errorf("seed %d: outages are remembered for over a minute", seed)
		}
	}
}
