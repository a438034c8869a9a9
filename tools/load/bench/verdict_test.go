package bench

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// window costs us microseconds per packet.
func window(us int64) Window {
	const packets = 20_000
	return Window{CPU: time.Duration(us) * packets * time.Microsecond, Elapsed: 4 * time.Second, Sent: packets / 20, Expected: packets, Delivered: packets}
}

func TestStarvedWindowsDoNotCount(t *testing.T) {
	if why := window(5).starved(); why != "" {
		t.Errorf("a full window: %s", why)
	}
	late := window(5)
	late.Slipped = 100 * time.Millisecond
	lost := window(5)
	lost.Delivered = lost.Delivered * 985 / 1000
	slow := window(5)
	slow.P50 = 30 * time.Millisecond
	for what, w := range map[string]Window{"late": late, "lossy": lost, "slow": slow, "empty": {}} {
		if w.starved() == "" {
			t.Errorf("a window that is %s counts", what)
		}
	}
}

func TestRange(t *testing.T) {
	if got, want := rangeOf([]float64{9, 1, 5}), (Range[float64]{1, 5, 9}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := rangeOf([]float64{8, 2, 100, 4}).Median; got != 6 {
		t.Errorf("median of four is %v", got)
	}
	if got := rangeOf([]float64(nil)); got != (Range[float64]{}) {
		t.Errorf("nothing is %+v", got)
	}
}

func result(kind Kind, us int64) Result {
	d := time.Duration(us) * time.Microsecond
	return Result{Server: kind, CPU: Range[time.Duration]{d, d, d}, P99: d}
}

// wantVerdict checks how many limits were missed, and how many could not be checked.
func wantVerdict(t *testing.T, name string, v Verdict, missed, inconclusive int) {
	t.Helper()
	said := fmt.Sprint(Report{Verdicts: []Verdict{v}}.Err())
	if strings.Count(said, "MISSED ") != missed || strings.Count(said, "INCONCLUSIVE ") != inconclusive {
		t.Errorf("%s: the report says %q, want %d missed and %d inconclusive", name, said, missed, inconclusive)
	}
}

func TestVerdictAgainstPion(t *testing.T) {
	node, pion := result(Node, 3), result(Plain, 10)
	starvedNode, starvedPion, slowJoin := node, pion, node
	starvedNode.Unfinished, starvedPion.Unfinished, slowJoin.Trips = "2 of 6", "2 of 6", maxJoinTrips+1
	for name, c := range map[string]struct {
		results              []Result
		heavy                bool
		missed, inconclusive int
	}{
		"goal reached":      {[]Result{node, pion, result(Janus, 30)}, false, 0, 0},
		"goal not reached":  {[]Result{result(Node, 5), pion}, false, 0, 0},
		"beyond the limits": {[]Result{result(Node, 6), pion}, false, 2, 0},
		"slow join":         {[]Result{slowJoin, pion}, false, 1, 0},
		"pion not selected": {[]Result{node}, false, 0, 0},
		"pion starved":      {[]Result{node, starvedPion}, false, 0, 1},
		"pion overloaded":   {[]Result{node, starvedPion}, true, 0, 0},
		"node starved":      {[]Result{starvedNode, pion}, true, 0, 1},
	} {
		o := Outcome{Scenario: Scenario{CPULimit: 0.5, CPUGoal: 0.33, LatencyLimit: 0.5, Heavy: c.heavy}, Results: c.results}
		wantVerdict(t, name, o.judge(), c.missed, c.inconclusive)
	}
}

func TestMemoryVerdict(t *testing.T) {
	for clients, each := range map[ClientType]int64{Receiver: 135 << 10, Muted: 152 << 10, Silent: 160 << 10, Signalling: 53 << 10} {
		usual := MemoryUsage{ClientType: clients, Start: 43 * mb, OwnStart: 12 * mb, Each: each, Own: each}
		wantVerdict(t, string(clients), usual.Verdict(), 0, 0)
		for _, field := range []*int64{&usual.Start, &usual.OwnStart, &usual.Each, &usual.Own} {
			before := *field
			*field += before / 2
			wantVerdict(t, fmt.Sprintf("%#v", usual), usual.Verdict(), 1, 0)
			*field = before
		}
	}
}

func TestStormVerdict(t *testing.T) {
	w := StormResult{RushResult: RushResult{All: 15 * time.Second}, Stormy: window(5)}
	wantVerdict(t, "at the limit", w.Verdict(), 0, 0)
	w.All, w.Stormy.Delivered = 16*time.Second, w.Stormy.Expected*98/100
	wantVerdict(t, "slow and lossy", w.Verdict(), 2, 0)
}

func TestChartIsXML(t *testing.T) {
	o := Outcome{Scenario: Scenario{Name: "1 < 2"}, Results: []Result{result(Node, 3), result(Plain, 10), {Server: Janus}}}
	o.judge()
	var svg bytes.Buffer
	if err := (Report{Version: "a & b", Outcomes: []Outcome{o}}).Chart(&svg); err != nil {
		t.Fatal(err)
	}
	bars := 0
	for d := xml.NewDecoder(&svg); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if e, ok := token.(xml.StartElement); ok && e.Name.Local == "rect" {
			bars++
		}
	}
	if bars != 3 { // and the ground
		t.Errorf("%d bars", bars)
	}
}

func TestScenariosCanBePlayed(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range append(long(), quick()...) {
		if _, err := s.plan(); err != nil {
			t.Errorf("%s: %v", s.Name, err)
		}
		seen[s.Name] = true
	}
	for _, name := range []string{"1-to-20", "1-to-50", "1-to-100", "10-all-to-all", "audio-50-all-to-all", "1-to-50-vp8-3-layers", "1-to-50-relayed"} {
		if !seen[name] {
			t.Errorf("%s is missing", name)
		}
	}
	if _, _, err := Choose(false, []string{"1-to-51"}); err == nil {
		t.Error("a scenario that is not there was found")
	}
}

func TestMedianStormCounts(t *testing.T) {
	windows := func(p99 ...time.Duration) (all []Window) {
		for _, d := range p99 {
			all = append(all, Window{P99: d})
		}
		return all
	}
	if got := middle(windows(9, 1, 5)).P99; got != 5 {
		t.Errorf("%d of 9, 1 and 5", got)
	}
	if got := middle(windows(2)).P99; got != 2 {
		t.Errorf("%d of 2", got)
	}
}
