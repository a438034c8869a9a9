//go:build linux

// Package emulator moves real packets through the network that package wan models.
//
// It opens a TUN device named wan0 in each site's network namespace. A packet that the kernel routes into it goes to
// the device of the site that owns the destination address, through one [wan.Pipe] per directed pair of sites. Packets
// for no site are counted and dropped. Pairs without a link are down.
//
// It replaces tc netem, which not every kernel has, and can be reconfigured while running. One goroutine reads each
// device and one serves each pipe. Close ends them all and removes the devices.
package emulator

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// Device is the name of the device inside each namespace.
const Device = "wan0"

// MTU is the largest packet that a device carries.
const MTU = 1500

// Site is a router namespace and the addresses behind it.
type Site struct {
	Name     string
	Prefixes []netip.Prefix
	Enter    func(func() error) error // runs a function inside the site's network namespace
}

// Direction identifies the pipe from one site to another.
type Direction struct{ From, To string }

// Emulator is a running network between sites.
type Emulator struct {
	table   *wan.Table
	devices map[string]*os.File
	pipes   map[Direction]*pipe

	stop chan struct{}
	wg   sync.WaitGroup
}

// Open creates the devices and starts the network. Every direction is down until Set is called. Each pipe's randomness
// derives from seed.
func Open(sites []Site, seed uint64) (*Emulator, error) {
	e := &Emulator{devices: map[string]*os.File{}, pipes: map[Direction]*pipe{}, stop: make(chan struct{})}
	prefixes := map[string][]netip.Prefix{}
	for _, p := range sites {
		prefixes[p.Name] = p.Prefixes
		var device *os.File
		err := p.Enter(func() (err error) {
			device, err = openTUN(Device)
			return err
		})
		if err != nil {
			e.Close()
			return nil, fmt.Errorf("open %s of %s: %w", Device, p.Name, err)
		}
		e.devices[p.Name] = device
	}
	e.table = wan.NewTable(prefixes)
	for _, from := range sites {
		for _, to := range sites {
			if from.Name == to.Name {
				continue
			}
			seed++
			e.pipes[Direction{from.Name, to.Name}] = &pipe{
				model: wan.NewPipe(wan.Impairment{Down: true}, seed), wake: make(chan struct{}, 1), out: e.devices[to.Name],
			}
		}
	}
	for name, device := range e.devices {
		e.wg.Go(func() { e.read(name, device) })
	}
	for _, l := range e.pipes {
		e.wg.Go(func() { l.serve(e.stop) })
	}
	return e, nil
}

// Close removes the devices and waits for all goroutines.
func (e *Emulator) Close() error {
	close(e.stop)
	var errs []error
	for _, d := range e.devices {
		errs = append(errs, d.Close())
	}
	e.wg.Wait()
	return errors.Join(errs...)
}

// Set replaces the impairment of one direction.
func (e *Emulator) Set(d Direction, i wan.Impairment) error {
	return e.Change(d, func(old *wan.Impairment) { *old = i })
}

// Change edits the impairment of one direction.
func (e *Emulator) Change(d Direction, edit func(*wan.Impairment)) error {
	l := e.pipes[d]
	if l == nil {
		return fmt.Errorf("no link from %q to %q", d.From, d.To)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	i := l.model.Impairment()
	edit(&i)
	if err := i.Validate(); err != nil {
		return fmt.Errorf("link from %s to %s: %w", d.From, d.To, err)
	}
	l.model.Set(time.Now(), i)
	l.wakeUp()
	return nil
}

// State is a direction's impairment and counters.
type State struct {
	Impairment wan.Impairment `json:"impairment"`
	Stats      wan.Stats      `json:"stats"`
}

// States returns the state of every direction.
func (e *Emulator) States() map[Direction]State {
	states := make(map[Direction]State, len(e.pipes))
	for d, l := range e.pipes {
		l.mu.Lock()
		states[d] = State{l.model.Impairment(), l.model.Stats()}
		l.mu.Unlock()
	}
	return states
}

// Late returns the longest that a packet was delivered after its due time, for lack of CPU, since the last call.
func (e *Emulator) Late() (late time.Duration) {
	for _, l := range e.pipes {
		l.mu.Lock()
		late, l.late = max(late, l.late), 0
		l.mu.Unlock()
	}
	return late
}

// read passes each packet that leaves a site to the pipe towards its destination.
func (e *Emulator) read(site string, device *os.File) {
	buffer := make([]byte, MTU)
	for {
		n, err := device.Read(buffer)
		if err != nil {
			return // closed
		}
		now := time.Now()
		var to string
		address, known := wan.Destination(buffer[:n])
		if known {
			to, known = e.table.Site(address)
		}
		l := e.pipes[Direction{site, to}]
		if !known || l == nil {
			continue
		}
		l.offer(now, buffer[:n])
	}
}
