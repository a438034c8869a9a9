package member

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestComplaintsComeOnceAMinuteAndKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &logBuffer{}
		c := newProblemLog(slog.New(slog.NewTextHandler(out, nil)))
		for range 150 {
			c.report(secretMismatch, "addr", "x")
			c.report(refusedMember, "peer", "y")
			time.Sleep(time.Second)
		}
		if got := out.with("different secret", "addr=x"); len(got) != 3 || strings.Contains(got[0], "unsaid") || !strings.Contains(got[1], "unsaid=59") || !strings.Contains(got[2], "unsaid=59") {
			t.Errorf("%q", got)
		}
		if got := out.with("refused", "peer=y"); len(got) != 3 {
			t.Errorf("%q", got)
		}
	})
}

func TestEveryComplaintHasWords(t *testing.T) {
	for kind, w := range problemMessages {
		if w.text == "" {
			t.Errorf("kind %d has none", kind)
		}
	}
}

func TestOperatorsHearOfWhatMatters(t *testing.T) {
	out := &logBuffer{}
	log := slog.New(slog.NewTextHandler(out, nil))
	j := logWriter{log, newProblemLog(log), func() bool { return false }}
	healed := "2026/01/01 00:00:00 [WARN] memberlist: Was able to connect to klmnopqrst over TCP but UDP probes failed, network may be misconfigured\n"
	for _, line := range []string{
		healed, // once, when a cut heals
		"2026/01/01 00:00:00 [WARN] memberlist: Was able to connect to abcdefghij over TCP but UDP probes failed, network may be misconfigured\n",
		"2026/01/01 00:00:00 [WARN] memberlist: Was able to connect to abcdefghij over TCP but UDP probes failed, network may be misconfigured\n",
		"2026/01/01 00:00:00 [WARN] memberlist: handler queue full, dropping message (4) from=10.0.0.1:1\n",
		"2026/01/01 00:00:00 [ERR] memberlist: Failed to send gossip\n",
	} {
		if n, err := j.Write([]byte(line)); n != len(line) || err != nil {
			t.Errorf("%d, %v", n, err)
		}
	}
	if len(out.with("over TCP but not over UDP", "peer=abcdefghij")) != 1 || len(out.with("faster")) != 1 || strings.Count(out.String(), "\n") != 2 {
		t.Errorf("%s", out)
	}
}

// TestOneMessageIsNoAlarm: after a pause of this machine old messages come, each with the time at which it was written.
func TestOneMessageIsNoAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		offs []time.Duration
		last bool
	}{
		"right":             {[]time.Duration{0, time.Second}, false},
		"one old message":   {[]time.Duration{-101 * time.Second, 0}, false},
		"some old messages": {[]time.Duration{-101 * time.Second, -81 * time.Second, -61 * time.Second, 0}, false},
		"old ones again":    {[]time.Duration{-101 * time.Second, 0, -101 * time.Second}, false},
		"another time":      {[]time.Duration{2 * time.Hour, 2*time.Hour + time.Second}, true},
		"another time late": {[]time.Duration{0, -70 * time.Second, -69 * time.Second}, true},
	} {
		var d unconfirmed
		said := false
		for _, off := range c.offs {
			said = d.clock("a", off)
			d.clock("b", -off)
		}
		if said != c.last {
			t.Errorf("%s: %v", name, said)
		}
	}
	var d unconfirmed
	if d.noUDP("a") || !d.noUDP("a") || d.noUDP("b") {
		t.Error("who is deaf to UDP is told of the second time")
	}
	if d.answered("a"); d.noUDP("a") {
		t.Error("it answered between")
	}
}
