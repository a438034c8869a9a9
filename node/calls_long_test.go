//go:build long && linux

package node

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/calls"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// troubledCall is a large summary: an hour with loss everywhere, a hand-over, and nearly the longest series.
func troubledCall(random *rand.Rand) summary.Summary {
	start := time.Now()
	meter, now := summary.NewMeter(start, "q3vz7kd2mx"), start
	traffic := func() summary.Traffic {
		return summary.Traffic{Packets: 500, Lost: random.Uint64N(40), Bytes: 300_000 + random.Uint64N(300_000)}
	}
	for i := range 1800 {
		if now = now.Add(2 * time.Second); i == 900 {
			meter.Arrive(now, "h5tw2nc6ye", summary.Drained)
		}
		meter.Add(now, &summary.Interval{
			Length: 2 * time.Second, RTT: time.Duration(40+random.IntN(200)) * time.Millisecond, Uplink: traffic(), Downlink: traffic(),
			Estimate: 1e6 + random.IntN(2e6), Paused: summary.Limits{Downlink: random.IntN(9) == 0}, Reduced: summary.Limits{Link: random.IntN(9) == 0},
			Link: summary.Hop{From: "q3vz7kd2mx", To: "h5tw2nc6ye", Loss: random.Float64() / 20}, SenderLoss: random.Float64() / 10,
		})
	}
	s := meter.Summary(now)
	s.Client = summary.Client{Seconds: 3600, FrozenSeconds: 12.5, ConcealedSeconds: 3.2, Frames: 431_000, DroppedFrames: 120, Quality: s.RTT, UplinkLoss: s.Uplink.Loss}
	s.Verdict = summary.Verdict{Cause: "uplink", Text: "The participant's uplink lost 4 % of its packets, and 8 % at worst, so the others heard and saw them badly."}
	return s
}

// callFolder returns the space that the files take, and drops them from the kernel's cache.
func callFolder(t *testing.T, data string) (size int64) {
	paths, _ := filepath.Glob(filepath.Join(data, "calls", "*"))
	for _, path := range paths {
		var stat unix.Stat_t
		file, err := os.Open(path)
		if err == nil {
			err = errors.Join(file.Sync(), unix.Fstat(int(file.Fd()), &stat), unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED), file.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		size += stat.Blocks * 512
	}
	return size
}

// cpuTime is that of the node and its client.
func cpuTime() time.Duration {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &usage) // cannot fail for the own process
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestSearchIn100000Calls(t *testing.T) {
	const kept, interval = 100_000, 10 * time.Second
	data, addr, random := t.TempDir(), freeport.Get(t), rand.New(rand.NewPCG(1, 1))
	boot := func() (*Node, func()) {
		return testcluster.StartOnSockets(t, func(cfg config.Config, log *slog.Logger) (*Node, error) { return Start(cfg, log) }, testTimeout,
			"--http", "127.0.0.1:0", "--turn", "off", "--mesh", "off", "--media", "127.0.0.1:0", "--admin", addr, "--data", data, "--calls-retention", "30d")
	}
	n, stop := boot()
	defer func() { stop() }()

	var templates [50]summary.Summary
	for i := range templates {
		templates[i] = troubledCall(random)
	}
	first := time.Now().Add(-2 * kept * interval)
	call := func(i int) summary.Summary {
		s, digits := templates[i%len(templates)], fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i)))
		s.ID, s.Meeting, s.Participant, s.Reason = digits[:24], digits[24:48], digits[48:56], "left"
		s.Room, s.User = fmt.Sprintf("[example]weekly-meeting-%d@conference.localhost", i/5%10_000), fmt.Sprintf("first.last%d@example.org", i%5000)
		s.Start = first.Add(time.Duration(i) * interval)
		s.End = s.Start.Add(time.Hour)
		return s
	}
	fill := func(from, to int) {
		for i := from; i < to; i++ {
			n.calls().Keep(call(i))
			if i%1000 == 999 {
				n.calls().Flush(t.Context())
			}
		}
	}
	fill(0, kept)
	size := callFolder(t, data)
	if t.Logf("%d calls take %.0f MiB, %d bytes each", kept, float64(size)/(1<<20), size/kept); n.calls().Stats().Records != kept {
		t.Fatalf("the default size does not hold them: %+v", n.calls().Stats())
	}

	search := func(when, what, query string, want int) {
		start, before := time.Now(), cpuTime()
		response, err := http.Get("http://" + addr + "/api/v1/calls" + query)
		if err != nil {
			t.Fatal(err)
		}
		var found admin.Calls
		if err := errors.Join(json.NewDecoder(response.Body).Decode(&found), response.Body.Close()); err != nil || len(found.Calls) != want || !found.Complete {
			t.Fatalf("%s: %v, %d calls, %+v; want %d", what, err, len(found.Calls), found.Coverage, want)
		}
		name := fmt.Sprintf("ms to search %s %s (%v of CPU)", what, when, (cpuTime() - before).Round(time.Millisecond))
		tier.AtMost(name, float64(time.Since(start).Milliseconds()), 1000, 1000).Report(t)
	}
	for _, c := range []struct {
		what, query string
		want        int
	}{
		{"by room and time", "?room=example/weekly-meeting-100&at=" + call(500).Start.UTC().Format(time.RFC3339), 5},
		{"by the oldest ID", "/" + calls.ShortID(call(0).ID), 1},
		{"for an unknown ID", "/0000-0000-0000", 0},
		{"for an unknown room", "?room=nowhere", 0},
		{"by user", "?user=last4999", 20},
		{"for the newest 1000", "?limit=1000", 1000},
	} {
		stop()
		callFolder(t, data)
		n, stop = boot()
		search("after a restart, with a cold cache", c.what, c.query, c.want)
		search("again", c.what, c.query, c.want)
	}

	largest, limit := int64(0), int64(n.cfg.Calls.MaxSize)
	for from := kept; from < 3*kept/2; from += 1000 {
		fill(from, from+1000)
		largest = max(largest, callFolder(t, data))
	}
	stats := n.calls().Stats()
	if t.Logf("the full store has %d calls in at most %.1f of %d MiB", stats.Records, float64(largest)/(1<<20), limit>>20); largest > limit || stats.Evicted == 0 || stats.Dropped > 0 {
		t.Errorf("%d bytes: %+v", largest, stats)
	}
	search("in a full store", "for an unknown ID", "/0000-0000-0000", 0)
}
