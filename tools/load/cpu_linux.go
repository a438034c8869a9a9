package load

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// CPU returns the user and system time of all threads of a process. It reads the process's CPU clock
// (clock_getcpuclockid(3)), which has nanoseconds rather than the ticks of /proc.
func CPU(pid int) (time.Duration, error) {
	const sched = 2 // CPUCLOCK_SCHED: run time as the scheduler counts it
	var ts unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|sched), &ts); err != nil {
		return 0, fmt.Errorf("read cpu time of process %d: %w", pid, err)
	}
	return time.Duration(ts.Nano()), nil
}
