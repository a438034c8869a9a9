package cluster

import (
	"context"
	"log/slog"
	"runtime"
	"syscall"
	"time"
)

const loadInterval = 2 * time.Second

// ReportLoad announces the CPU utilisation of the process, smoothed over about ten seconds and scaled to 0 to 255, until ctx ends.
func ReportLoad(ctx context.Context, announce func(load uint8) error, log *slog.Logger) {
	ticker := time.NewTicker(loadInterval)
	defer ticker.Stop()
	lastCPU, lastAt, smoothed := cpuTime(), time.Now(), 0.0
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		now, cpu := time.Now(), cpuTime()
		utilisation := float64(cpu-lastCPU) / (float64(now.Sub(lastAt)) * float64(runtime.GOMAXPROCS(0)))
		lastCPU, lastAt, smoothed = cpu, now, smoothed+(utilisation-smoothed)/4
		if err := announce(uint8(255 * min(max(smoothed, 0), 1))); err != nil {
			log.Warn("cannot announce the load to peers", "error", err)
		}
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return 0
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
