//go:build lab && linux

package lab_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// browserNice is the nice value that the lab starts browsers with.
const browserNice = 5

// setNice sets the nice value of the threads of v's browser, except those whose name contains one of the given strings.
func (m *mesh) setNice(v *visitor, nice int, except ...string) {
	m.Helper()
	pids, err := exec.Command("ip", "netns", "pids", m.lab.Client(lab.Home(v.home)).Name).Output()
	if err != nil {
		m.Fatal(err)
	}
	for pid := range strings.FieldsSeq(string(pids)) {
		tasks := filepath.Join("/proc", pid, "task")
		threads, _ := os.ReadDir(tasks) // none if the process has ended
		for _, thread := range threads {
			name, _ := os.ReadFile(filepath.Join(tasks, thread.Name(), "comm"))
			if slices.ContainsFunc(except, func(part string) bool { return strings.Contains(string(name), part) }) {
				continue
			}
			tid, err := strconv.Atoi(thread.Name())
			if err == nil {
				err = syscall.Setpriority(syscall.PRIO_PROCESS, tid, nice)
			}
			if err != nil && !errors.Is(err, syscall.ESRCH) {
				m.Fatal(err)
			}
		}
	}
}

// preferAudio lets the audio and network threads of everyone's Chromium run before the others until restore is called. On saturated cores
// they otherwise miss their deadlines, and concealment shifts the pitch of the tones. It costs frame rate.
func (m *mesh) preferAudio() (restore func()) {
	m.Helper()
	for _, v := range m.people {
		m.setNice(v, 12, "Audio", "WebRTC_W")
	}
	return func() {
		for _, v := range m.people {
			m.setNice(v, browserNice)
		}
	}
}
