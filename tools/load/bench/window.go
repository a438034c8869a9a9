package bench

import (
	"fmt"
	"slices"
	"time"
)

// Window is one measurement of one server.
type Window struct {
	CPU       time.Duration   `json:"cpu_ns"`      // of the server
	Each      []time.Duration `json:"cpu_each_ns"` // per process; the senders are at the first node of a cluster
	Elapsed   time.Duration   `json:"elapsed_ns"`
	Sent      int64           `json:"sent"`      // packets sent in the window
	Expected  int64           `json:"expected"`  // copies of them that receivers should get
	Delivered int64           `json:"delivered"` // copies that arrived, however late
	Slipped   time.Duration   `json:"slipped_ns"`
	Waited    time.Duration   `json:"waited_ns"` // by the server's threads, for a core
	Allocated int64           `json:"allocated"` // objects, by the server
	P50       time.Duration   `json:"p50_ns"`    // latency up to the receiver's socket
	P99       time.Duration   `json:"p99_ns"`
	Discarded string          `json:"discarded,omitempty"` // why the window does not count

	// Muted is the number of participants if there is nothing to deliver. A second of each then stands for a packet.
	Muted int `json:"muted,omitempty"`
}

// A window beyond these limits says more about the machine than about the server.
const (
	maxSlipped   = 0.02
	minDelivered = 0.99
	// A starved server finds larger batches, and so spends less per packet.
	maxMedianLatency = 20 * time.Millisecond
)

// units returns what the window's costs are divided by.
func (w Window) units() int64 {
	if w.Muted > 0 {
		return int64(float64(w.Muted) * w.Elapsed.Seconds())
	}
	return w.Delivered
}

// PerPacket returns the CPU time of the server per packet that a receiver got.
func (w Window) PerPacket() time.Duration {
	if w.units() == 0 {
		return 0
	}
	return w.CPU / time.Duration(w.units())
}

// Loss returns the part of the packets that did not arrive.
func (w Window) Loss() float64 {
	if w.Muted > 0 {
		return 0
	}
	if w.Expected == 0 {
		return 1
	}
	return 1 - float64(w.Delivered)/float64(w.Expected)
}

// starved says why the window is invalid, or returns "".
func (w Window) starved() string {
	if part := w.Slipped.Seconds() / w.Elapsed.Seconds(); part > maxSlipped || w.Elapsed == 0 {
		return fmt.Sprintf("the generator was late with %.1f %% of the plan", 100*part)
	}
	if d := 1 - w.Loss(); d < minDelivered {
		return fmt.Sprintf("%.1f %% was delivered", 100*d)
	}
	if w.P50 > maxMedianLatency {
		return fmt.Sprintf("half of the packets took more than %v", maxMedianLatency)
	}
	return ""
}

// Range is the minimum, median and maximum of some values.
type Range[T time.Duration | float64] struct {
	Min    T `json:"min"`
	Median T `json:"median"`
	Max    T `json:"max"`
}

func rangeOf[T time.Duration | float64](values []T) (r Range[T]) {
	if len(values) == 0 {
		return r
	}
	values = slices.Sorted(slices.Values(values))
	middle := len(values) / 2
	r = Range[T]{values[0], values[middle], values[len(values)-1]}
	if len(values)%2 == 0 {
		r.Median = (values[middle-1] + values[middle]) / 2
	}
	return r
}

// quantile returns the given quantile of the values, or 0 if there are none.
func quantile[T time.Duration | float64](values []T, part float64) T {
	if len(values) == 0 {
		return 0
	}
	values = slices.Sorted(slices.Values(values))
	return values[min(len(values)-1, int(part*float64(len(values))))]
}
