package summary

import "math"

const (
	// firstStep, in milliseconds, is long enough for an interval to fall into every step.
	firstStep = 4000
	// lossSteps is a loss of 1 in a point.
	lossSteps = 250
)

// series has at most MaxPoints. When they are used up, neighbours merge and the step doubles.
type series struct {
	start, step int64
	points      []point
}

type point struct {
	length, paused                     uint32 // milliseconds
	uplink, downlink                   uint32 // kbit
	rtt, estimate                      uint16
	uplinkLoss, downlinkLoss, linkLoss uint8
}

// add merges an interval that has ended at a time into the step that holds its middle.
func (s *series) add(at int64, p point) {
	if s.step == 0 {
		s.start = at - int64(p.length)
		s.step = firstStep
	}
	offset := at - int64(p.length)/2 - s.start
	for offset/s.step >= MaxPoints {
		s.halve()
	}
	for len(s.points) == 0 || int64(len(s.points)) <= offset/s.step {
		s.points = append(s.points, point{})
	}
	s.points[len(s.points)-1].merge(p) // also if this node's clock is behind the last one's
}

func (s *series) halve() {
	for i, p := range s.points {
		if i%2 == 0 {
			s.points[i/2] = p
		} else {
			s.points[i/2].merge(p)
		}
	}
	s.points = s.points[:(len(s.points)+1)/2]
	s.step = 2 * s.step
}

func (p *point) merge(q point) {
	sum := func(a, b uint32) uint32 { return saturate[uint32](int64(a) + int64(b)) }
	p.length = sum(p.length, q.length)
	p.paused = sum(p.paused, q.paused)
	p.uplink = sum(p.uplink, q.uplink)
	p.downlink = sum(p.downlink, q.downlink)
	p.rtt = max(p.rtt, q.rtt)
	p.uplinkLoss = max(p.uplinkLoss, q.uplinkLoss)
	p.downlinkLoss = max(p.downlinkLoss, q.downlinkLoss)
	p.linkLoss = max(p.linkLoss, q.linkLoss)
	if p.estimate == 0 || q.estimate != 0 && q.estimate < p.estimate {
		p.estimate = q.estimate
	}
}

func (s *series) summary() (out Series) {
	if len(s.points) == 0 {
		return out
	}
	out.Start = timeOf(s.start)
	out.StepSeconds = seconds(s.step)
	for _, p := range s.points {
		perTime := func(v uint32) float64 { return ratio(int64(v), int64(p.length)) }
		out.RTT = append(out.RTT, float64(p.rtt))
		out.UplinkLoss = append(out.UplinkLoss, float64(p.uplinkLoss)/lossSteps)
		out.DownlinkLoss = append(out.DownlinkLoss, float64(p.downlinkLoss)/lossSteps)
		out.LinkLoss = append(out.LinkLoss, float64(p.linkLoss)/lossSteps)
		out.Uplink = append(out.Uplink, math.Round(1000*perTime(p.uplink)))
		out.Downlink = append(out.Downlink, math.Round(1000*perTime(p.downlink)))
		out.Estimate = append(out.Estimate, float64(p.estimate))
		out.Paused = append(out.Paused, math.Ceil(100*perTime(p.paused))/100)
	}
	return out
}

func packLoss(loss float64) uint8 { return uint8(math.Round(min(loss, 1) * lossSteps)) }

func saturate[T uint8 | uint16 | uint32](v int64) T { return T(min(max(v, 0), int64(^T(0)))) }
