package bench

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

func millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func (w Window) line(kind Kind, round int) string {
	s := fmt.Sprintf("round %2d %-17s %6.2f us  %5.1f %% of a core, %5.0f packets/s, p50/p99 %5.2f/%5.2f ms, waited %4.1f %%", round+1, kind, micros(w.PerPacket()),
		100*w.CPU.Seconds()/w.Elapsed.Seconds(), float64(w.Delivered)/w.Elapsed.Seconds(), millis(w.P50), millis(w.P99), 100*w.Waited.Seconds()/w.Elapsed.Seconds())
	if len(w.Each) > 1 {
		s += fmt.Sprintf(", %.1f %% of a core at the first node", 100*w.Each[0].Seconds()/w.Elapsed.Seconds())
	}
	if w.Discarded != "" {
		s += "  DISCARDED: " + w.Discarded
	}
	return s
}

func (o Outcome) print(out io.Writer) {
	for _, r := range o.Results {
		line := fmt.Sprintf("%-22s %-17s %5.2f/%5.2f/%5.2f us", o.Name, r.Server, micros(r.CPU.Min), micros(r.CPU.Median), micros(r.CPU.Max))
		if r.Ratio > 0 && r.Server != Plain {
			line += fmt.Sprintf("  x%4.2f", r.Ratio)
		} else {
			line += "       "
		}
		line += o.details(r)
		if o.sized() {
			line += fmt.Sprintf("  %.1f ms of CPU a second for each participant", 1000*r.Core/float64(o.people()))
		}
		if r.Allocs > 0 {
			line += fmt.Sprintf("  %.3f allocs", r.Allocs)
		}
		if r.Relayed > 0 {
			line += fmt.Sprintf("  %.1f us at the first node per packet sent to it, above its idle %.1f ms a second", micros(r.Relayed), millis(r.Idle))
		}
		if discarded := len(r.Windows) - r.Counted; discarded > 0 {
			line += fmt.Sprintf("  %d windows discarded", discarded)
		}
		if r.Unfinished != "" {
			line += "  " + r.Unfinished
		}
		_, _ = fmt.Fprintln(out, line)
	}
	if node := o.result(Node); o.Floor > 0 && node != nil {
		_, _ = fmt.Fprintf(out, "%-22s %-17s %11.2f       us  the node takes %.2f times that\n", o.Name, kernelFloor, micros(o.Floor), float64(node.CPU.Median)/float64(o.Floor))
	}
}

// details returns the figures that depend on the kind of scenario.
func (o Outcome) details(r Result) string {
	latency := fmt.Sprintf("  latency %5.2f/%6.2f ms", millis(r.P50), millis(r.P99))
	if o.Meetings == nil {
		return latency + fmt.Sprintf("  join %3.0f/%4.0f ms, %2d trips  %4d KB each (%4d own), %3.0f MB at start",
			millis(r.JoinP50), millis(r.JoinP95), r.Trips, r.PerPerson>>10, r.OwnEach>>10, float64(r.Empty)/(1<<20))
	}
	if o.silent() {
		latency = "  per participant and second"
	}
	i := slices.IndexFunc(r.Windows, func(w Window) bool { return w.Discarded == "" })
	if i < 0 {
		return ""
	}
	w := r.Windows[i]
	return latency + fmt.Sprintf("  %5.1f %% of a core  %5.0f packets/s in, %5.0f out",
		100*r.Core, float64(w.Sent)/w.Elapsed.Seconds(), float64(w.Delivered)/w.Elapsed.Seconds())
}

// machine names the processor and the kernel.
func machine() string {
	var name string
	raw, _ := os.ReadFile("/proc/cpuinfo") // without it, the name stays empty
	for line := range strings.Lines(string(raw)) {
		if key, value, _ := strings.Cut(line, ":"); strings.TrimSpace(key) == "model name" {
			name = strings.TrimSpace(value)
			break
		}
	}
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	return strings.TrimSpace(name + ", Linux " + string(kernel))
}

func version(ctx context.Context, binary string) string {
	out, err := exec.CommandContext(ctx, binary, "version").Output()
	if err != nil {
		return "unknown"
	}
	first, _, _ := strings.Cut(string(out), "\n")
	return first
}
