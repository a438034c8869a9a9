package lifetime

import (
	"testing"
	"time"
)

func TestNegotiate(t *testing.T) {
	for _, c := range []struct {
		header   string
		supports bool
		want     string
		ok       bool
	}{
		{"1800", true, "1800;refresher=uac", true},
		{"90 ; Refresher = UAS", true, "90;refresher=uas", true},
		{"89", true, "89;refresher=uac", false},
		{"30;refresher=uac", false, "90;refresher=uas", true},
		{"4294967295", true, "86400;refresher=uac", true},
		{"soon", true, "0;refresher=uas", true},
	} {
		if got, ok := Negotiate(c.header, c.supports); got.String() != c.want || ok != c.ok {
			t.Errorf("%q: %s, %v", c.header, got, ok)
		}
	}
}

func TestNothingLastsForEver(t *testing.T) {
	start := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		held     bool
		interval time.Duration
		want     Action
		after    time.Duration
	}{
		"silence":                 {false, 0, EndSilent, time.Hour},
		"hold":                    {true, 0, EndSilent, time.Hour},
		"refreshes that all fail": {true, 10 * time.Minute, EndExpired, 10 * time.Minute},
	} {
		var timers Timers
		timers.Answered(start)
		timers.Acknowledged()
		timers.Refreshed(start, c.interval, true)
		timers.Media(start, start, c.held)
		now := start
		for ; now.Sub(start) < 2*time.Hour; now = now.Add(time.Second) {
			action := timers.Due(now, false)
			if action == Refresh {
				timers.RefreshFailed(now)
			} else if action == c.want {
				break
			}
		}
		if now.Sub(start) != c.after {
			t.Errorf("%s: the call lasts %v", name, now.Sub(start))
		}
	}
}
