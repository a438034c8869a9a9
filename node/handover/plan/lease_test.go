package plan

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/link/liveness"
)

const ms = time.Millisecond

var leaseStart = time.Unix(1e9, 0)

// firstVerdict checks a lease whenever it is due, and returns when want first holds, counted from leaseStart.
func firstVerdict(l *Lease, c liveness.Contact, suspected bool, want func(Verdict) bool) time.Duration {
	for now := l.Next(); ; now = l.Next() {
		if want(l.Check(now, c, suspected)) || now.Sub(leaseStart) > 10*time.Second {
			return now.Sub(leaseStart)
		}
	}
}

func fences(v Verdict) bool { return v.Fence }
func claims(v Verdict) bool { return v.Claim }

// However the delay is split between the directions, and whichever heartbeats were lost.
func TestAHolderFencesBeforeItsStandbyClaims(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rtt := time.Duration(rapid.IntRange(0, 300).Draw(t, "rtt")) * ms
		oneWay := rtt/2 - min(rtt/2, time.Duration(rapid.IntRange(0, 30).Draw(t, "asymmetry"))*ms)
		sent := leaseStart.Add(time.Duration(rapid.IntRange(0, 2000).Draw(t, "sent")) * ms)
		heard := sent.Add(oneWay + time.Duration(rapid.IntRange(0, 5).Draw(t, "not echoed"))*20*ms)
		fence := firstVerdict(NewLease(leaseStart), liveness.Contact{Confirmed: sent, RTT: rtt}, false, fences)
		claim := firstVerdict(NewLease(leaseStart.Add(oneWay)), liveness.Contact{Heard: heard, RTT: rtt}, false, claims)
		if claim-fence < 100*ms {
			t.Fatalf("fence after %v, claim after %v", fence, claim)
		}
	})
}

func TestLeaseDeadlines(t *testing.T) {
	dead := liveness.Contact{Heard: leaseStart, Confirmed: leaseStart, RTT: 2 * ms}
	for name, c := range map[string]struct {
		got, want time.Duration
	}{
		"fence":     {firstVerdict(NewLease(leaseStart), dead, false, fences), 232 * ms},
		"claim":     {firstVerdict(NewLease(leaseStart), dead, true, claims), 401 * ms},
		"watched":   {firstVerdict(NewLease(leaseStart), dead, false, func(v Verdict) bool { return v.ClaimWatched }), 301 * ms},
		"suspected": {firstVerdict(NewLease(leaseStart), dead, true, func(v Verdict) bool { return v.ClaimSuspected }), 100 * ms},
	} {
		if c.got < c.want || c.got > c.want+recheckInterval {
			t.Errorf("%s after %v, want %v", name, c.got, c.want)
		}
	}
}

func TestNoVerdictWhileTheDetectorWaits(t *testing.T) {
	stale := liveness.Contact{Alive: true, Heard: leaseStart, Confirmed: leaseStart}
	if after := firstVerdict(NewLease(leaseStart), stale, true, func(v Verdict) bool { return v != Verdict{} }); after < 10*time.Second {
		t.Errorf("a verdict after %v", after)
	}
}

func TestAPausedHolderCountsAnew(t *testing.T) {
	l, c := NewLease(leaseStart), liveness.Contact{Heard: leaseStart, Confirmed: leaseStart}
	l.Check(leaseStart, c, false)
	if l.Check(leaseStart.Add(claimDelay), c, false).Fence {
		t.Error("it fences although the standby has claimed")
	}
	if after := firstVerdict(l, c, false, fences); after != claimDelay+fenceDelay {
		t.Errorf("it fences after %v, want %v", after, claimDelay+fenceDelay)
	}
}
