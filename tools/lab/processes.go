//go:build linux

package lab

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// PIDs returns the ids of this process and of all that run in the lab.
func (l *Lab) PIDs() ([]int, error) {
	members, err := l.processTicks()
	return slices.Sorted(maps.Keys(members)), err
}

// processTicks returns the CPU time of each of the lab's processes, in ticks.
func (l *Lab) processTicks() (map[int]float64, error) {
	names, err := listNamespaces(l.claim.prefix + "-")
	if err != nil {
		return nil, err
	}
	ours := map[string]bool{}
	for _, name := range names {
		var stat unix.Stat_t
		if err := unix.Stat(filepath.Join(netnsDir, name), &stat); err != nil {
			return nil, fmt.Errorf("stat namespace %s: %w", name, err)
		}
		ours[fmt.Sprintf("net:[%d]", stat.Ino)] = true
	}
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return nil, err
	}
	all := map[int]process{}
	for _, path := range stats {
		stat, err := os.ReadFile(path)
		if err != nil {
			continue // has ended
		}
		network, _ := os.Readlink(filepath.Join(filepath.Dir(path), "ns", "net"))
		pid, p := parseProcess(string(stat))
		p.inside = ours[network] || pid == os.Getpid()
		all[pid] = p
	}
	return withDescendants(all), nil
}

type process struct {
	parent int
	inside bool // runs in one of the lab's namespaces, or is this process
	ticks  float64
}

// parseProcess reads a line of /proc/<pid>/stat (proc_pid_stat(5)).
func parseProcess(stat string) (pid int, p process) {
	name, end := strings.IndexByte(stat, '('), strings.LastIndexByte(stat, ')') // the name between them may hold anything
	fields := strings.Fields(stat[end+1:])                                      // from the third field on
	pid, _ = strconv.Atoi(strings.TrimSpace(stat[:name]))
	p.parent, _ = strconv.Atoi(fields[1])
	p.ticks = parseTicks(fields[11]) + parseTicks(fields[12])
	return pid, p
}

// withDescendants returns the ticks of the processes inside and of their descendants, because Firefox puts some processes into
// namespaces of its own.
func withDescendants(all map[int]process) map[int]float64 {
	lab := map[int]float64{}
	for pid, p := range all {
		for at, generations := p, 0; generations < len(all); generations++ {
			if at.inside {
				lab[pid] = p.ticks
				break
			}
			parent, ok := all[at.parent]
			if !ok {
				break
			}
			at = parent
		}
	}
	return lab
}
