package summaries

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// The network's count includes RTCP and STUN. With copies of audio the node's count would be an estimate, which TestDownlinkLoss checks.
func TestLostPacketsAreCountedOnce(t *testing.T) {
	meet(t, 1, func(m *meeting) {
		a := m.Machines[0]
		ann, bob := m.join(a, quietly), m.join(a)
		m.talk()
		lost := m.impair(ann.host, a.Host, simnet.Link{Loss: 0.16}, 10*time.Second)
		m.within("the count of lost packets from clients", m.lostPackets(a, "received"), 0.75*lost, lost)
		m.within("the count of lost packets to clients", m.lostPackets(a, "sent"), 0, 0)
		lost = m.impair(a.Host, bob.host, simnet.Link{Loss: 0.16}, 10*time.Second)
		m.within("the count of lost packets to clients", m.lostPackets(a, "sent"), 0.3*lost, lost)
		m.leave(ann, bob)
	})
}

func TestCleanCall(t *testing.T) {
	meet(t, 1, func(m *meeting) {
		a := m.Machines[0]
		ann, bob := m.join(a), m.join(a)
		m.talk()
		m.impair(ann.host, a.Host, simnet.Link{Jitter: 25 * time.Millisecond, Reorder: true}, 5*time.Second)
		m.leave(ann, bob)
		s := m.summary(bob)
		m.within("the time with media", s.MediaSeconds, 11, 11.5)
		m.within("the RTT", s.RTT.Mean, 39, 41)
		m.within("the uplink's bitrate", s.Uplink.Bitrate.Mean, 0.95*sentKbps, sentKbps)
		m.within("the downlink's bitrate", s.Downlink.Bitrate.Mean, 0.8*sentKbps, sentKbps)
		m.within("the uplink's packets", float64(s.Uplink.Packets), 815, 830)
		if s.Transport != (summary.Transport{Protocol: "udp", Connections: 1}) || len(s.Nodes) != 1 || s.Reason != "left" || s.Partial {
			t.Errorf("the session is %+v", s)
		}
		if s.Uplink.Lost+s.Downlink.Lost > 0 || s.Paused != (summary.Causes{}) || s.Link != (summary.Link{}) || s.Overload.Seconds+s.SilentSeconds > 0 {
			t.Errorf("a clean call has %+v", s)
		}
		m.within("the loss of an uplink that only reorders", float64(m.summary(ann).Uplink.Lost), 0, 1)
	})
}

func TestUplinkLossIsNobodysDownlinkLoss(t *testing.T) {
	meet(t, 1, func(m *meeting) {
		a := m.Machines[0]
		ann, bob, old := m.join(a), m.join(a), m.join(a, withoutTWCC)
		m.talk()
		began := time.Now()
		m.impair(ann.host, a.Host, simnet.Link{Loss: 0.16}, 8*time.Second)
		m.leave(ann, bob, old)
		up := m.summary(ann).Uplink
		m.within("the mean loss", up.Loss.Mean, 0.06, 0.12)
		m.within("the worst loss", up.Loss.Worst.Value, 0.14, 0.27)
		m.within("the time of the worst loss", up.Loss.Worst.At.Sub(began).Seconds(), 1, 10)
		m.within("the lossy time", up.LossySeconds, 7.5, 10.5)
		for _, c := range []*client{bob, old} {
			s := m.summary(c)
			m.within("a receiver's packets", float64(s.Downlink.Packets), 1200, 2200)
			m.within("a receiver's loss", s.Downlink.Loss.Mean+s.Uplink.Loss.Mean+s.Downlink.LossySeconds, 0, 0.002)
			m.within("the time with a lossy sender", s.Senders.LossySeconds, 7.5, 10.5)
		}
	})
}

func TestDownlinkLoss(t *testing.T) {
	meet(t, 1, func(m *meeting) {
		a := m.Machines[0]
		bob, old := m.join(a), m.join(a, withoutTWCC)
		m.talk()
		m.Network.SetLink(a.Host, old.host, simnet.Link{Delay: delay, Loss: 0.1})
		m.impair(a.Host, bob.host, simnet.Link{Loss: 0.1}, 16*time.Second)
		m.leave(bob, old)
		for _, c := range []*client{bob, old} {
			s := m.summary(c)
			m.within("the mean loss", s.Downlink.Loss.Mean, 0.05, 0.11)
			m.within("the lossy time", s.Downlink.LossySeconds, 10, 20)
			m.within("the uplink's loss", s.Uplink.Loss.Mean+s.Senders.LossySeconds, 0, 0)
		}
	})
}

func TestThinDownlink(t *testing.T) {
	meet(t, 1, func(m *meeting) {
		a := m.Machines[0]
		ann, bob := m.join(a), m.join(a)
		m.talk()
		m.impair(a.Host, bob.host, simnet.Link{Rate: 100_000, Queue: 4000}, 12*time.Second)
		m.leave(ann, bob)
		s := m.summary(bob)
		m.within("the lowest estimate", s.LowestEstimate.Value, 30, 120)
		m.within("the lowest bitrate", s.Downlink.Bitrate.Worst.Value, 5, 100)
		// The video may stay paused for the 2 s until Bob leaves, and the meter's interval of 2 s in which the pause begins counts in full.
		m.within("the time with paused video", s.Paused.Downlink, 12-2, 12+2+2)
		m.within("the pauses for other reasons", s.Paused.Link+s.Paused.Overload+m.summary(ann).Paused.Downlink, 0, 0)
	})
}

func TestLossyLink(t *testing.T) {
	meet(t, 2, func(m *meeting) {
		a, b := m.Machines[0], m.Machines[1]
		ann, bob := m.join(a), m.join(b)
		m.talk()
		m.impair(a.Host, b.Host, simnet.Link{Loss: 0.1}, 10*time.Second)
		m.leave(ann, bob)
		s, other := m.summary(bob), m.summary(ann)
		if s.Link.From != other.Nodes[0].Node || s.Link.To != s.Nodes[0].Node {
			t.Errorf("the worst link is %+v", s.Link)
		}
		m.within("the link's worst loss", s.Link.Loss.Worst.Value, 0.05, 0.15)
		m.within("the link's lossy time", s.Link.LossySeconds, 4, 13)
		m.within("the receiver's own loss", s.Downlink.Loss.Mean+s.Uplink.Loss.Mean, 0, 0)
		m.within("the time with a link in the other direction", other.Link.Seconds, 13, 17)
		m.within("the loss in the other direction", other.Link.Loss.Worst.Value, 0, 0)
	})
}
