//go:build linux

package lab

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// Load is the average number of cores in use during a measurement.
type Load struct {
	Lab    float64 // the lab's processes and their descendants, and this process with its emulator
	Others float64 // all other processes, and steal time
	// Late is the longest that the emulator delayed a packet beyond its due time.
	Late time.Duration
}

// Load measures CPU use while f runs. A process that exits meanwhile counts as foreign from its last reading on.
func (l *Lab) Load(f func()) (Load, error) {
	before, err := l.readCPUTimes()
	if err != nil {
		return Load{}, fmt.Errorf("measure load: %w", err)
	}
	l.emulator.Late()
	f()
	late := l.emulator.Late()
	after, err := l.readCPUTimes()
	if err != nil {
		return Load{}, fmt.Errorf("measure load: %w", err)
	}
	var ours float64
	for pid, spent := range after.lab {
		ours += max(0, spent-before.lab[pid])
	}
	used := after.used - before.used
	// Reading /proc takes a while on a busy machine, so the kernel's own tick count is the time base.
	span := max(1, used+after.idle-before.idle) / float64(runtime.NumCPU())
	return Load{Lab: ours / span, Others: max(0, used-ours) / span, Late: late}, nil
}

// cpuTimes is cumulative CPU time in ticks.
type cpuTimes struct {
	lab        map[int]float64 // by pid
	used, idle float64         // of the machine
}

func (l *Lab) readCPUTimes() (cpuTimes, error) {
	members, err := l.processTicks()
	if err != nil {
		return cpuTimes{}, err
	}
	s := cpuTimes{lab: members}
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return cpuTimes{}, err
	}
	line, _, _ := strings.Cut(string(stat), "\n")
	// cpu user nice system idle iowait irq softirq steal guest guest_nice; the guests are within user and nice.
	for k, field := range strings.Fields(line)[1:9] {
		if k == 3 || k == 4 {
			s.idle += parseTicks(field)
		} else {
			s.used += parseTicks(field)
		}
	}
	return s, nil
}

func parseTicks(text string) float64 {
	v, _ := strconv.ParseFloat(text, 64) // the kernel's output is well-formed
	return v
}
