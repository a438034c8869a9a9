package metrics

import (
	"math"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

const (
	// maxTroubled bounds the peers that keep their own gauges while links are summed by region.
	maxTroubled = 16
	// troubleLoss is well below the shipped alert's threshold, so that a series lasts while its alert is pending.
	troubleLoss = 0.02
)

// peerLink is the link to one peer.
type peerLink struct {
	link.Report

	shed  shed.Report
	state member.State
}

// series identifies a series of a link or, without a peer, of a region.
type series struct {
	desc                *prometheus.Desc
	peer, region, extra string
}

func (s series) labels() []string {
	if s.extra == "" {
		return []string{s.peer, s.region}
	}
	return []string{s.peer, s.region, s.extra}
}

type linkCounter struct {
	desc  *prometheus.Desc
	extra string
	value uint64
}

func (l peerLink) counters() []linkCounter {
	all := []linkCounter{
		{linkOutagesDesc, "", l.Outages},
		{linkReceivedDesc, "", l.Received.Packets},
		{linkReceivedBytesDesc, "", l.Received.Bytes},
		{linkRepairBytesDesc, "", l.Repair.Bytes},
		{linkShedEventsDesc, "", l.shed.Total},
		{framesSentDesc, "", l.FramesOut.Packets},
		{framesReceivedDesc, "", l.FramesIn.Packets},
		{framesUnknownDesc, "", l.Unknown},
		{framesRejectedDesc, "", l.Misbehaved},
	}
	for class, name := range classLabels {
		all = append(all,
			linkCounter{linkSentDesc, name, l.Sent[class].Packets},
			linkCounter{linkSentBytesDesc, name, l.Sent[class].Bytes},
			linkCounter{linkDroppedDesc, name, l.Dropped[class].Packets},
		)
	}
	return all
}

type linkGauge struct {
	desc  *prometheus.Desc
	extra string
	value float64
	merge func(a, b float64) float64
}

func (l peerLink) gauges() []linkGauge {
	return []linkGauge{
		{linkUpDesc, "", float64(meter.Bool(l.Alive)), math.Min},
		{linkConnectedDesc, "", float64(meter.Bool(l.Control)), math.Min},
		{linkRTTDesc, "", l.RTT.Seconds(), math.Max},
		{linkLossDesc, "", l.Loss, math.Max},
		{linkRepairingDesc, "", float64(meter.Bool(l.Carrier.Repairing)), math.Max},
		{linkEstimateDesc, "", float64(l.Carrier.Estimate) / 8, lowerLimit},
		{linkMediaLossDesc, "before", l.Carrier.BeforeRepair, math.Max},
		{linkMediaLossDesc, "after", l.Carrier.AfterRepair, math.Max},
		{linkShedLayersDesc, "", float64(l.shed.Layers), sum},
		{linkShedSourcesDesc, "", float64(l.shed.Sources), sum},
		{linkShedRateDesc, "", float64(l.shed.Bitrate) / 8, sum},
	}
}

func sum(a, b float64) float64 { return a + b }

// lowerLimit takes 0 for no limit.
func lowerLimit(a, b float64) float64 {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}

// trouble is 0 for a healthy link. Links that are down rank first, because their alert needs the peer's name.
func (l peerLink) trouble() int {
	switch {
	case !l.Alive && l.state == member.Alive:
		return 3
	case !l.Alive:
		return 2
	case !l.Control, max(l.Loss, l.Carrier.AfterRepair) > troubleLoss, l.shed.Layers+l.shed.Sources > 0:
		return 1
	}
	return 0
}

// linkCollector reports the links by peer or by region.
type linkCollector struct {
	mesh     Mesh
	byRegion func() bool

	mu           sync.Mutex        // orders the scrapes
	last, totals map[series]uint64 // the counters of the peers and of the regions at the last scrape by region
}

func registerLinks(r meter.Group, s Sources) {
	if s.Mesh != nil {
		links := &linkCollector{mesh: s.Mesh, byRegion: s.LinksByRegion}
		r.MustRegister(collector(links.collect))
	}
}

func (c *linkCollector) collect(out sink) {
	c.mu.Lock()
	defer c.mu.Unlock()
	links, byRegion := c.read(), c.byRegion()
	slices.SortStableFunc(links, func(a, b peerLink) int { return b.trouble() - a.trouble() })
	counters, gauges := map[series]uint64{}, map[series]float64{}
	for i, l := range links {
		peer := string(l.Name)
		for _, counter := range l.counters() {
			counters[series{counter.desc, peer, l.Region, counter.extra}] = counter.value
		}
		if byRegion && (i >= maxTroubled || l.trouble() == 0) {
			peer = ""
		}
		for _, g := range l.gauges() {
			s := series{g.desc, peer, l.Region, g.extra}
			others, ok := gauges[s]
			if ok {
				g.value = g.merge(others, g.value)
			}
			gauges[s] = g.value
		}
	}
	if byRegion {
		counters = c.accumulate(counters)
	}
	for s, value := range counters {
		out.counter(s.desc, value, s.labels()...)
	}
	for s, value := range gauges {
		out.gauge(s.desc, value, s.labels()...)
	}
}

func (c *linkCollector) read() (links []peerLink) {
	members := map[identity.Name]member.Member{}
	for _, m := range c.mesh.Members() {
		members[m.Name] = m
	}
	for _, l := range c.mesh.Links() {
		l.Region = members[l.Name].Region // gossip knows it without a link
		links = append(links, peerLink{l, c.mesh.Shed(l.Name), members[l.Name].State})
	}
	return links
}

// accumulate adds each peer's increase to its region, whose counters therefore do not fall when a peer leaves.
func (c *linkCollector) accumulate(counters map[series]uint64) map[series]uint64 {
	totals := map[series]uint64{}
	for s, increase := range counters {
		if increase >= c.last[s] { // otherwise it has begun anew
			increase -= c.last[s]
		}
		s.peer = ""
		totals[s] += increase
	}
	for s := range totals {
		totals[s] += c.totals[s]
	}
	c.last = counters
	c.totals = totals
	return totals
}
