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
			Status: Fail, Text: fmt.Sprintf("the node at %v runs with a copy of this node's key: the cluster treats the two as one node", m.Clone),
			Remedy: "stop one of them, delete node.key in its data folder, and start it again: a copied disk holds the key of the first machine",
		})
	}
	if m.DiskErr != "" {
		all = append(all, Check{Status: Fail, Text: "meetings continue, but nothing can be saved: " + m.DiskErr, Remedy: "free space on the disk of --data and check that it is writable"})
	}
	if at := m.FilesExhausted; !at.IsZero() && now.Sub(at) < machineIncidentTTL {
		all = append(all, Check{
			Status: Warn, Text: "the node ran out of file descriptors, last at " + at.UTC().Format(time.TimeOnly) + ": new clients could not connect",
			Remedy: "raise the limit of open files: LimitNOFILE=65536 in its unit, --ulimit nofile=65536 for a container",
		})
	}
	if at := m.ClockStepped; !at.IsZero() && now.Sub(at).Abs() < machineIncidentTTL {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("the clock stepped by %v at %s: it was set, or the machine was suspended", m.ClockStep.Round(time.Millisecond), at.UTC().Format(time.TimeOnly)),
			Remedy: "synchronize the clock with NTP, e.g. systemd-timesyncd or chrony",
		})
	}
	return all
}
