package edge

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// fenced returns a transport that has sent sequence numbers 60000 to 60000+packets on SSRC 2, all but one after a fence.
func fenced(t *testing.T, packets uint16) (*Transport, *recorder) {
	t.Helper()
	r := newRecorder(t)
	tr, _, _ := connectDirectly(t, listen(t), r)
	sendDown(t, tr, 2, 60000)
	tr.Fence()
	tr.SetPipe(discard{})
	for i := range packets {
		sendDown(t, tr, 2, 60001+i)
	}
	return tr, r
}

func TestReportOfAStandbysPacketsEndsTheTransport(t *testing.T) {
	for name, c := range map[string]struct {
		ssrc, highest uint32
		lost          bool
	}{
		"current":      {2, 60010, false},
		"late":         {2, 59000, false},
		"other stream": {3, 60000 + session.JumpRTP, false},
		"jumped":       {2, 60000 + session.JumpRTP, true},
	} {
		blocks := []rtcp.ReceptionReport{{SSRC: 9}, {SSRC: c.ssrc, LastSequenceNumber: c.highest}}
		for _, report := range []rtcp.Packet{&rtcp.ReceiverReport{Reports: blocks}, &rtcp.SenderReport{Reports: blocks}} {
			tr, _ := fenced(t, 10)
			compound, err := rtcp.Marshal([]rtcp.Packet{&rtcp.ReceiverReport{}, report})
			if err != nil {
				t.Fatal(err)
			}
			contest := tr.contest.Load()
			for n := range compound {
				tr.checkReports(contest, compound[:n])
			}
			if contest.lost.Load() {
				t.Errorf("%s: a truncated %T counts", name, report)
			}
			tr.checkReports(contest, compound)
			tr.tick(time.Now())
			if tr.Connected() == c.lost {
				t.Errorf("%s: connected after a %T: %v", name, report, tr.Connected())
			}
		}
	}
}

func TestUnansweredDownlinkEndsAFencedTransport(t *testing.T) {
	tr, r := fenced(t, unansweredPackets)
	tr.tick(time.Now().Add(contestTimeout / 2))
	if !tr.Connected() {
		t.Fatal("the transport ended early")
	}
	tr.tick(time.Now().Add(contestTimeout))
	r.wantClosed(errSuperseded)
}

func TestFencedTransportSurvives(t *testing.T) {
	t.Run("with an uplink", func(t *testing.T) {
		tr, _ := fenced(t, unansweredPackets)
		for after := contestTimeout; after <= contestDuration; after += contestTimeout {
			now := time.Now().Add(after)
			tr.in.Lock()
			tr.in.lastUplink = now
			tr.in.Unlock()
			tr.tick(now)
			if contested := tr.contest.Load() != nil; !tr.Connected() || contested != (after < contestDuration) {
				t.Errorf("after %v: connected: %v; contested: %v", after, tr.Connected(), contested)
			}
		}
	})
	t.Run("in a silent room", func(t *testing.T) {
		tr, _ := fenced(t, 10)
		sendDown(t, tr, 3, 30000) // somebody begins to speak
		tr.tick(time.Now().Add(contestTimeout))
		if !tr.Connected() || tr.contest.Load() == nil {
			t.Errorf("connected: %v; contested: %v", tr.Connected(), tr.contest.Load() != nil)
		}
	})
}

// A fence outranks a claim, and a standby that has adopted the record outranks the fence.
func TestNominationsAreOrdered(t *testing.T) {
	tr, _, _ := join(t, listen(t))
	record, err := tr.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	claim := tr.Nomination() + rankClaim
	tr.Fence()
	p := session.Participant{Media: record}
	p.Jump()
	if fence := tr.Nomination(); claim <= 1 || fence <= claim || p.Media.Nomination <= fence+rankRestart {
		t.Errorf("claim %d, fence %d, adoption %d", claim, fence, p.Media.Nomination)
	}
	if moved := importTransport(t, listen(t), exportEncoded(t, tr), newRecorder(t)); moved.Nomination() != rankFence {
		t.Errorf("nomination %d after a move, want %d", moved.Nomination(), rankFence)
	}
}

type signalled struct {
	forwarder
	offline atomic.Bool
}

func (s *signalled) IsClientOffline() bool { return s.offline.Load() }

func TestContestedClientGetsNothingWhileOffline(t *testing.T) {
	r := new(signalled)
	tr, _, _ := connectDirectly(t, listen(t), r)
	tr.SetPipe(discard{})
	r.offline.Store(true)
	eventually(t, "an uncontested client is served", func() bool { tr.tick(time.Now()); return tr.SendRTCP(report(1)) == nil })
	tr.Contest()
	eventually(t, "the downlink is held", func() bool { return errors.Is(tr.SendRTCP(report(1)), ErrNoRoute) })
	r.offline.Store(false)
	eventually(t, "the downlink continues", func() bool { return tr.SendRTCP(report(1)) == nil })
}
