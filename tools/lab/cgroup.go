//go:build linux

package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// A lab takes ten times the default CPU weight, because browsers play media well only if they are scheduled in time.
// Its cgroup is named by its prefix and contains this process, whose emulator carries the packets, and all its
// children. If no cgroup can be created, the lab runs with the default weight.
var cpuWeights = []struct{ folder, file, value string }{
	{"/sys/fs/cgroup/cpu", "cpu.shares", "10240"}, // version 1
	{"/sys/fs/cgroup", "cpu.weight", "1000"},      // version 2
}

func joinCgroup(prefix string) {
	for _, s := range cpuWeights {
		group := filepath.Join(s.folder, prefix)
		if os.Mkdir(group, 0o755) != nil {
			continue
		}
		if writeExisting(filepath.Join(group, s.file), s.value) == nil && moveToCgroup(group) == nil {
			return
		}
		_ = os.Remove(group)
	}
}

// limited ends the name of the cgroup of [Lab.LimitCPU].
const limited = "-limited"

// LimitCPU keeps the processes of a namespace to a number of cores. A lab has one such limit, which a later call
// replaces. Its period is shorter than an audio buffer, so that the processes are slow rather than interrupted.
func (l *Lab) LimitCPU(n *Namespace, cores float64) error {
	const period = "5000" // µs
	quota := strconv.Itoa(int(cores * 5000))
	weight := cpuWeights[0]
	settings := [][2]string{{"cpu.cfs_period_us", period}, {"cpu.cfs_quota_us", quota}}
	_, err := os.Stat(weight.folder)
	if err != nil {
		weight = cpuWeights[1]
		settings = [][2]string{{"cpu.max", quota + " " + period}}
	}
	settings = append(settings, [2]string{weight.file, weight.value})
	pids, err := exec.Command("ip", "netns", "pids", n.Name).Output()
	if err != nil {
		return fmt.Errorf("list the processes of %s: %w", n.Name, err)
	}
	for pid := range strings.FieldsSeq(string(pids)) {
		if pid != strconv.Itoa(os.Getpid()) {
			settings = append(settings, [2]string{"cgroup.procs", pid})
		}
	}
	group := filepath.Join(weight.folder, l.Prefix()+limited)
	errs := []error{os.MkdirAll(group, 0o755)}
	for _, s := range settings {
		err := writeExisting(filepath.Join(group, s[0]), s[1])
		if !errors.Is(err, syscall.ESRCH) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// removeCgroup removes a prefix's cgroup, after moving this process to the root cgroup if it is a member.
func removeCgroup(prefix string) error {
	for _, s := range cpuWeights {
		group := filepath.Join(s.folder, prefix)
		members, err := os.ReadFile(filepath.Join(group, "cgroup.procs"))
		if err != nil {
			continue // does not exist
		}
		for _, pid := range strings.Fields(string(members)) {
			if pid == strconv.Itoa(os.Getpid()) {
				if err := moveToCgroup(s.folder); err != nil {
					return err
				}
			}
		}
		// The cgroup is busy until its last process has been reaped.
		for end := time.Now().Add(3 * time.Second); ; time.Sleep(20 * time.Millisecond) {
			err := os.Remove(group)
			if err == nil || errors.Is(err, fs.ErrNotExist) {
				break
			}
			if time.Now().After(end) {
				return err
			}
		}
	}
	return nil
}

func moveToCgroup(group string) error {
	return writeExisting(filepath.Join(group, "cgroup.procs"), strconv.Itoa(os.Getpid()))
}

// writeExisting writes to a file without creating it.
func writeExisting(path, value string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(value)
	return errors.Join(err, f.Close())
}
