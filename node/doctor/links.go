package doctor

import (
	"fmt"
	"time"
)

const (
	maxLossBeforeRepair  = 0.05
	maxLossAfterRepair   = 0.01
	maxLossWithoutRepair = 0.001
)

// Link is the state of the link to a live peer that either node wants to be connected to, with or without shared rooms.
type Link struct {
	Node       string
	Up         bool     // control frames and media can be sent
	DownReason string   // known only if this node is the one that dials
	Loss       float64  // of heartbeats
	Carrier    *Carrier // nil if the link has no loss repair
}

// Carrier is the state of the media that this node sends over a link.
type Carrier struct {
	Estimate                             int // bits per second; 0 if no limit is known
	LossBeforeRepair, LossAfterRepair    float64
	ShedLayers, ShedSources, ShedBitrate int
}

func checkLinks(_ time.Time, f Facts) []Check {
	if f.Machine.Clone.IsValid() { // the peers' links go to the clone
		return nil
	}
	var all []Check
	for _, l := range f.Links {
		switch {
		case l.Up:
			all = append(all, checkLinkQuality(l))
		case l.DownReason != "":
			all = append(all, Check{
				Status: Fail, Text: "no media can be exchanged with " + l.Node + ": " + l.DownReason,
				Remedy: "make the network between the nodes pass packets of 1280 bytes, and all UDP on the port after --mesh",
			})
		default:
			all = append(all, Check{Status: Warn, Text: "there is no link with " + l.Node + " yet; that node dials it", Remedy: "run atoll doctor there"})
		}
	}
	return all
}

func checkLinkQuality(l Link) Check {
	up, c := "the link to "+l.Node+" is up", l.Carrier
	switch {
	case c == nil && l.Loss > maxLossWithoutRepair:
		return Check{
			Status: Warn, Text: fmt.Sprintf("the link to %s loses %.1f %% of its packets and does not repair them", l.Node, 100*l.Loss),
			Remedy: "upgrade that node, and make the network between the nodes pass packets of 1280 bytes",
		}
	case c == nil:
		return Check{Status: OK, Text: up + ", without loss repair"}
	case c.ShedBitrate > 0:
		return Check{
			Status: Warn, Text: fmt.Sprintf("the link to %s is congested: %v", l.Node, c),
			Remedy: "give the path between the nodes more bandwidth, or move other traffic off it",
		}
	case c.LossBeforeRepair > maxLossBeforeRepair || c.LossAfterRepair > maxLossAfterRepair:
		return Check{
			Status: Warn, Text: fmt.Sprintf("the link to %s is lossy: %v", l.Node, c),
			Remedy: "find the hop that loses packets, for example with mtr --udp, and tell its operator",
		}
	}
	return Check{Status: OK, Text: fmt.Sprintf("%s: %v", up, c)}
}

func (c *Carrier) String() string {
	estimate, shed := "no bandwidth limit seen", "nothing shed"
	if c.Estimate > 0 {
		estimate = fmt.Sprintf("estimate %.1f Mbit/s", float64(c.Estimate)/1e6)
	}
	if c.ShedBitrate > 0 {
		shed = fmt.Sprintf("%.1f Mbit/s shed (layers: %d, whole sources: %d)", float64(c.ShedBitrate)/1e6, c.ShedLayers, c.ShedSources)
	}
	return fmt.Sprintf("%s, loss %.1f %% before repair and %.1f %% after, %s", estimate, 100*c.LossBeforeRepair, 100*c.LossAfterRepair, shed)
}
