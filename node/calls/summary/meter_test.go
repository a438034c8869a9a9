package summary

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const step = 2 * time.Second

var start = time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)

// call feeds a meter.
type call struct {
	*Meter
	now time.Time
}

func newCall() *call { return &call{NewMeter(start, "first"), start} }

func clean() Interval {
	return Interval{Length: step, RTT: 40 * time.Millisecond, Uplink: Traffic{200, 0, 250_000}, Downlink: Traffic{400, 0, 500_000}}
}

func (c *call) run(d time.Duration, change func(*Interval)) {
	for range d / step {
		in := clean()
		if change != nil {
			change(&in)
		}
		c.now = c.now.Add(step)
		c.Add(c.now, &in)
	}
}

// troubled returns a call in which everything has happened once.
func troubled() *call {
	c := newCall()
	c.ID, c.Meeting = "ff10d0dbd36224291f3b93c7", "555afd4f4f09f4165195be99"
	c.AddFailure()
	c.AddSilence(3 * time.Second)
	c.AddConnection()
	c.run(4*time.Second, nil)
	c.run(4*time.Second, func(in *Interval) {
		in.Uplink.Lost, in.Uplink.Bytes, in.RTT, in.SenderLoss, in.Overloaded = 32, 50_000, 240*time.Millisecond, 0.1, true
	})
	c.Arrive(c.now, "second", Drained)
	c.run(2*time.Second, func(in *Interval) {
		in.Downlink, in.Estimate, in.Paused.Downlink, in.Reduced.Link, in.Relayed = Traffic{100, 20, 50_000}, 300_000, true, true, true
		in.Link, in.Overloaded, in.Shedding = Hop{"first", "second", 0.08}, true, true
	})
	c.AddReport(c.now, Report{
		Interval: 5 * time.Second, Lag: time.Second, CPULimited: 4 * time.Second, BandwidthLimited: time.Second, Frozen: 2 * time.Second,
		Frames: 100, DroppedFrames: 10, Samples: 1000, ConcealedSamples: 100,
	})
	c.AddStats(c.now, Stats{new(20.0), new(15.0), new(3.0)})
	return c
}

func readJSON(t *testing.T, path string) (s Summary) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// The files are kept formats: never change them.
func TestKeptFormats(t *testing.T) {
	c, want := troubled(), readJSON(t, "testdata/summary1.json")
	if diff := cmp.Diff(want, c.Summary(c.now)); diff != "" {
		t.Errorf("the summary (-want +got):\n%s", diff)
	}
	text, err := os.ReadFile("testdata/meter1.hex")
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := hex.DecodeString(strings.ReplaceAll(string(text), "\n", ""))
	if err != nil {
		t.Fatal(err)
	}
	m, err := Decode(encoded)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, m.Summary(c.now)); diff != "" {
		t.Errorf("the summary of the decoded meter (-want +got):\n%s", diff)
	}
}

func TestShortTroubleStaysVisibleInALongCall(t *testing.T) {
	c := newCall()
	c.run(time.Hour, nil)
	c.run(10*time.Second, func(in *Interval) { in.Downlink.Lost, in.Paused.Downlink = 80, true })
	c.run(time.Hour, nil)
	s := c.Summary(c.now)
	if d := s.Downlink; d.LossySeconds != 10 || d.Loss.Worst != (Extreme{0.2, start.Add(time.Hour + step)}) || d.Loss.Mean != 0.0003 {
		t.Errorf("the downlink is %+v", d)
	}
	series := s.Series
	if n := len(series.RTT); n <= MaxPoints/2 || n > MaxPoints || series.StepSeconds != 128 {
		t.Fatalf("%d points of %v s", n, series.StepSeconds)
	}
	if at := 3600 / 128; series.DownlinkLoss[at] != 0.2 || series.Paused[at] != 0.08 || slices.Max(series.DownlinkLoss[:at]) != 0 {
		t.Errorf("the loss is %v, and video was paused for %v", series.DownlinkLoss, series.Paused)
	}
	if slices.Min(series.Uplink) != 1000 || slices.Max(series.Uplink) != 1000 {
		t.Errorf("a constant 1000 kbit/s became %v", series.Uplink)
	}
}

func TestSeriesHasGapsOnlyWithoutMedia(t *testing.T) {
	c := newCall()
	for range 40 { // the loop's timers are a little late
		c.now = c.now.Add(100 * time.Millisecond)
		c.run(step, func(in *Interval) { in.Length += 100 * time.Millisecond })
	}
	c.now = c.now.Add(12 * time.Second)
	c.run(step, nil)
	want := append(slices.Repeat([]float64{40}, 21), 0, 0, 0, 40)
	if got := c.Summary(c.now).Series.RTT; !slices.Equal(got, want) {
		t.Errorf("the RTTs are %v, want %v", got, want)
	}
}

func TestFewPacketsMakeNoBadInterval(t *testing.T) {
	c := newCall()
	silence := func(lost uint64) func(*Interval) { return func(in *Interval) { in.Uplink = Traffic{5, lost, 200} } }
	c.run(step, silence(2))
	c.run(time.Minute, silence(0))
	if up := c.Summary(c.now).Uplink; up.Lost != 2 || up.LossySeconds != 0 || up.Loss.Worst.Value != 0.04 {
		t.Errorf("two lost packets give %+v", up)
	}
}

func TestLossDuringDTXCountsForItsWholeTime(t *testing.T) {
	c := newCall()
	c.run(time.Minute, func(in *Interval) { in.Uplink = Traffic{10, 2, 400} })
	got := c.Summary(c.now).Uplink.LossySeconds
	if got != 60 {
		t.Errorf("%v s are lossy, want 60", got)
	}
}

func TestMeterIsBounded(t *testing.T) {
	c := troubled()
	for i := range 100 {
		c.run(15*time.Minute, nil)
		c.Arrive(c.now, fmt.Sprint("node", i), FailedOver)
	}
	c.Arrive(c.now, "node99", Resumed) // a hand-over that was taken back
	s := c.Summary(c.now)
	if s.HandOvers != 101 || len(s.Nodes) != MaxStays || s.Nodes[0].Node != "first" || s.Nodes[MaxStays-1] != (Stay{"node99", c.now, FailedOver}) {
		t.Errorf("%d hand-overs by %v", s.HandOvers, s.Nodes)
	}
	if day, idle := len(c.Encode()), len(newCall().Encode()); day > 1800 || idle > 150 {
		t.Errorf("a day takes %d bytes, and a session without media %d", day, idle)
	}
	in := clean()
	if n := testing.AllocsPerRun(1000, func() { c.now = c.now.Add(step); c.Add(c.now, &in) }); n != 0 {
		t.Errorf("an interval allocates %v times", n)
	}
}

func TestClientCannotClaimTheImpossible(t *testing.T) {
	c := newCall()
	c.run(20*time.Second, nil)
	for range 1000 {
		c.AddReport(c.now, Report{Interval: 5 * time.Second, CPULimited: 5 * time.Second})
		c.AddStats(c.now, Stats{new(1e300), new(-1.0), new(math.NaN())})
	}
	if got, want := c.Summary(c.now).Client, (Client{Seconds: 30, CPULimitedSeconds: 30}); got != want {
		t.Errorf("the client's part is %+v, want %+v", got, want)
	}
}

func TestClocksOfNodesDiffer(t *testing.T) {
	c := newCall()
	c.run(time.Minute, nil)
	c.now = start.Add(-time.Hour)
	c.run(time.Minute, nil)
	if s := c.Summary(c.now); s.End.Before(s.Start) || s.MediaSeconds != 120 || len(s.Series.RTT) != 15 {
		t.Errorf("%+v", s)
	}
}

func TestDecodeSkipsWhatALaterReleaseAdds(t *testing.T) {
	c := troubled()
	b := c.Encode()
	size := int(b[1])
	b = append(slices.Insert(b, 2+size, 7, 7, 7), 0, 1, 7)
	b[1] += 3
	m, err := Decode(b)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(c.Summary(c.now), m.Summary(c.now)); diff != "" {
		t.Error(diff)
	}
}

func FuzzDecode(f *testing.F) {
	whole := troubled().Encode()
	for n := range len(whole) + 1 {
		f.Add(whole[:n])
		if n < len(whole) {
			f.Add(slices.Replace(slices.Clone(whole), n, n+1, 0xff))
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := Decode(b)
		if err != nil {
			return
		}
		c := call{m, start}
		c.Arrive(start, "next", Resumed)
		c.run(2*step, nil)
		if _, err := json.Marshal(c.Summary(c.now)); err != nil {
			t.Error(err)
		}
		if _, err := Decode(m.Encode()); err != nil {
			t.Error(err)
		}
	})
}

func BenchmarkAdd(b *testing.B) {
	c, in := troubled(), clean()
	for b.Loop() {
		c.now = c.now.Add(step)
		c.Add(c.now, &in)
	}
}

func BenchmarkEncode(b *testing.B) {
	c := troubled()
	c.run(2*time.Hour, nil)
	for b.Loop() {
		c.Encode()
	}
}
