package load

import (
	"sync"
	"syscall"
	"time"
)

const (
	quotaPoll = time.Millisecond
	// quotaPeriod bounds what a node can save while it needs less than its quota.
	quotaPeriod = 20 * time.Millisecond
)

// Limit keeps the node to a number of cores until release is called, by stopping the process whenever it has used more. That is what a
// cgroup's quota does, but needs no privilege.
func (n *Node) Limit(cores float64) (release func()) {
	process, stop := n.child.cmd.Process, make(chan struct{})
	var limiting sync.WaitGroup
	limiting.Go(func() {
		defer func() { _ = process.Signal(syscall.SIGCONT) }() // signals fail only when the node has ended
		used, err := CPU(n.PID)
		last, balance, stopped := time.Now(), time.Duration(0), false
		for err == nil {
			select {
			case <-stop:
				return
			case <-time.After(quotaPoll):
			}
			before, now := used, time.Now()
			used, err = CPU(n.PID)
			balance += time.Duration(cores*float64(now.Sub(last))) - (used - before)
			balance, last = min(balance, time.Duration(cores*float64(quotaPeriod))), now
			switch {
			case balance < 0 && !stopped:
				_, stopped = process.Signal(syscall.SIGSTOP), true
			case balance >= 0 && stopped:
				_, stopped = process.Signal(syscall.SIGCONT), false
			}
		}
	})
	return func() {
		close(stop)
		limiting.Wait()
	}
}
