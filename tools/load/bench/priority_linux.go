package bench

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// SetPriority sets the nice value of this process, which the servers inherit. A negative value needs privilege.
func SetPriority(nice int) error {
	tasks, err := os.ReadDir("/proc/self/task")
	if err != nil {
		return fmt.Errorf("set priority: %w", err)
	}
	for _, t := range tasks { // new threads inherit it
		id, err := strconv.Atoi(t.Name())
		if err == nil {
			err = unix.Setpriority(unix.PRIO_PROCESS, id, nice)
		}
		if err != nil {
			return fmt.Errorf("set priority %d: %w", nice, err)
		}
	}
	return nil
}

const autogroup = "/proc/self/autogroup"

// SetSessionPriority does the same for the process's session, if the kernel schedules sessions first (sched(7), autogroup).
// It returns a function that restores the value.
func SetSessionPriority(nice int) (back func(), err error) {
	raw, err := os.ReadFile(autogroup)
	if err != nil {
		return func() {}, nil // no autogroup
	}
	var before int
	if _, value, found := strings.Cut(string(raw), " nice "); !found {
		return func() {}, fmt.Errorf("read %s: it says %q", autogroup, raw)
	} else if before, err = strconv.Atoi(strings.TrimSpace(value)); err != nil {
		return func() {}, fmt.Errorf("read %s: %w", autogroup, err)
	}
	set := func(nice int) error { return os.WriteFile(autogroup, []byte(strconv.Itoa(nice)), 0) }
	if err := set(nice); err != nil {
		return func() {}, fmt.Errorf("set priority of the session: %w", err)
	}
	return func() { _ = set(before) }, nil
}
