// Package wan models a wide area network: it decides when each packet arrives, or that it is dropped.
//
// It is an engine: no sockets, no goroutines, no clock. Time is an argument of every call, and randomness comes from a seed,
// so a network behaves the same in every run. The driver that moves real packets through it is package emulator.
//
// A [Pipe] is one direction between two sites. A packet passes two stages:
//
//		Push --> loss --> bottleneck (Rate, Queue) --> delay line (Delay, Jitter) --> Pop
//
//	  - A packet larger than MTU is dropped silently, as on a path that filters ICMP.
//	  - Loss is drawn for each packet on its own, before the bottleneck. With Outage, it is instead the share of the
//	    time in which every packet is lost. The times between outages are exponentially distributed.
//	  - The bottleneck sends one packet at a time at Rate. A packet that would make more than Queue bytes wait is dropped
//	    (drop tail); the packet being sent counts as waiting. An idle bottleneck takes any packet; without Rate there is none.
//	  - The delay line adds Delay and a jitter between 0 and Jitter. Packets never overtake each other, not even when the
//	    delay is lowered while they are on the way.
//	  - A pipe that is down drops every packet, and going down drops those in flight.
//
// A change of [Impairment] takes effect at once: packets that wait at the bottleneck leave at the new rate; packets in the
// delay line keep the time they were given.
//
// A [Table] maps addresses to sites.
package wan

import (
	"errors"
	"fmt"
	"time"
)

// Impairment is what one direction of a link does to packets. The zero value is a perfect link.
type Impairment struct {
	Delay  time.Duration `json:"delay"`  // added to every packet
	Jitter time.Duration `json:"jitter"` // maximum of a uniformly distributed extra delay
	Loss   float64       `json:"loss"`   // share of packets lost at random, 0 to 1
	Outage time.Duration `json:"outage"` // the loss comes in outages of this length, 0 for single packets
	Rate   int64         `json:"rate"`   // bits per second of the bottleneck, 0 for none
	Queue  int           `json:"queue"`  // bytes that may wait at the bottleneck, 0 for DefaultQueue
	MTU    int           `json:"mtu"`    // in bytes, 0 for no limit; larger packets are dropped silently
	Down   bool          `json:"down"`   // drops everything
}

// DefaultQueue is the bottleneck's queue in bytes when none is given: 43 packets of full size.
const DefaultQueue = 64 << 10

// maxInFlight bounds the bytes in a delay line: 2 s at 128 Mbit/s. Excess packets are dropped and counted as overflow.
const maxInFlight = 32 << 20

// Validate reports every invalid field.
func (i Impairment) Validate() error {
	var errs []error
	if i.Delay < 0 || i.Jitter < 0 {
		errs = append(errs, fmt.Errorf("delay %v, jitter %v: want 0 or more", i.Delay, i.Jitter))
	}
	if !(i.Loss >= 0 && i.Loss <= 1) {
		errs = append(errs, fmt.Errorf("loss %v: want 0 to 1", i.Loss))
	}
	if i.Outage < 0 {
		errs = append(errs, fmt.Errorf("outage %v: want 0 or more", i.Outage))
	}
	if i.Rate < 0 {
		errs = append(errs, fmt.Errorf("rate %d: want bits per second, 0 for no limit", i.Rate))
	}
	if i.MTU < 0 {
		errs = append(errs, fmt.Errorf("mtu %d: want bytes, 0 for no limit", i.MTU))
	}
	if i.Queue < 0 {
		errs = append(errs, fmt.Errorf("queue %d: want bytes, 0 for %d", i.Queue, DefaultQueue))
	}
	return errors.Join(errs...)
}

// Stats holds the cumulative counters of one direction.
type Stats struct {
	Offered   uint64 `json:"offered"`   // given to Push
	Delivered uint64 `json:"delivered"` // taken by Pop
	Bytes     uint64 `json:"bytes"`     // of the delivered packets
	Lost      uint64 `json:"lost"`      // by random loss
	Overflow  uint64 `json:"overflow"`  // found the queue full
	Cut       uint64 `json:"cut"`       // dropped while the pipe was down
	TooLarge  uint64 `json:"too_large"` // larger than the MTU
}
