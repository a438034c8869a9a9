package doctor

import (
	"fmt"
	"net/netip"
	"time"
)

// Machine describes the problems of the node's host.
type Machine struct {
	FilesExhausted time.Time      // when it last ran out of file descriptors; zero if never
	DiskErr        string         // why the data folder is not writable
	ClockStepped   time.Time      // when the clock last stepped; zero if never
	ClockStep      time.Duration  // positive is forward
	Clone          netip.AddrPort // where another node runs with the same key
}

// machineIncidentTTL is how long a past incident is still reported.
const machineIncidentTTL = 24 * time.Hour

func checkMachine(now time.Time, f Facts) []Check {
	var all []Check
	m := f.Machine
	if m.Clone.IsValid() {
		all = append(all, Check{
			Status: Fail, Text: fmt.Sprintf("the node at %v runs with a copy of this node's key: the cluster takes the two for one", m.Clone),
			Remedy: "stop one of them, delete node.key in its data folder, and start it again: a copied disk holds the key of the first machine",
		})
	}
	if m.DiskErr != "" {
		all = append(all, Check{Status: Fail, Text: "meetings go on, but nothing can be kept: " + m.DiskErr, Remedy: "make room on the disk of --data and see that it can be written to"})
	}
	if at := m.FilesExhausted; !at.IsZero() && now.Sub(at) < machineIncidentTTL {
		all = append(all, Check{
			Status: Warn, Text: "no file descriptors were left, last at " + at.UTC().Format(time.TimeOnly) + ": nobody new got in",
			Remedy: "raise the limit of open files: LimitNOFILE=65536 in its unit, --ulimit nofile=65536 for a container",
		})
	}
	if at := m.ClockStepped; !at.IsZero() && now.Sub(at).Abs() < machineIncidentTTL {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("the clock went ahead by %v at %s: it was set, or the machine was suspended", m.ClockStep.Round(time.Millisecond), at.UTC().Format(time.TimeOnly)),
			Remedy: "let NTP keep the clock right, e.g. systemd-timesyncd or chrony",
		})
	}
	return all
}
