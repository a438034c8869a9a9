package metering

import (
	"maps"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

const (
	// sampleInterval is how often the counters of the media sessions are read.
	sampleInterval = 2 * time.Second
	// remoteInterval is how often a transport's remote address is read.
	remoteInterval = 10 * time.Second
)

// sample is how far a media session has been counted.
type sample struct {
	media            part.Media
	at               time.Time       // zero before its first interval
	uplink, downlink summary.Traffic // since it began
	remote           netip.AddrPort
	remoteAt         time.Time // when remote was read
	isRelayed        bool

	lastUplink, lastDownlink summary.Traffic // of the last interval
}

// sampleOf returns the sample of p's media session, or nil if none has connected.
func (m *Meters) sampleOf(p part.Participant) *sample {
	media, hasConnected := p.Media()
	if !hasConnected {
		delete(m.samples, p)
		return nil
	}
	if s := m.samples[p]; s != nil && s.media == media {
		return s
	}
	s := &sample{media: media}
	s.advance(media.Baseline)
	if media.Continued { // its former node has counted the connection
		s.at = media.ConnectedAt
	}
	m.samples[p] = s
	return s
}

func (m *Meters) Tick(now time.Time) {
	elapsed := now.Sub(m.sampledAt)
	if !m.sampledAt.IsZero() && now.Before(part.InStep(m.sampledAt, sampleInterval)) {
		return
	}
	m.sampledAt = now
	maps.DeleteFunc(m.samples, func(p part.Participant, _ *sample) bool { return m.Roster.Participant(p.Endpoint()) != p })
	if !m.IsBreakout {
		maps.DeleteFunc(m.sessions, func(jid string, _ *meter) bool { return m.Roster.ParticipantByJID(jid) == nil })
	}
	m.collect(now, min(elapsed, 2*sampleInterval)) // a room without media sleeps
}

// collect ends an interval of every participant.
func (m *Meters) collect(now time.Time, length time.Duration) {
	m.findLinks()
	for id := range m.Roster.Locals() {
		p := m.Roster.Participant(id)
		if m.Roster.LacksMedia(id) {
			m.meterOf(p).AddSilence(length)
		}
		s := m.sampleOf(p)
		if s == nil {
			continue
		}
		s.advance(s.media.SFU.Counters())
		if s.lastUplink.IsLossy() {
			if m.lossySenders == nil {
				m.lossySenders = make(map[room.EndpointID]float64)
			}
			m.lossySenders[id] = s.lastUplink.Loss()
		}
	}
	for p, s := range m.samples {
		m.record(now, p, s)
	}
	clear(m.lossySenders)
}

// MediaEnding ends p's interval early.
func (m *Meters) MediaEnding(now time.Time, p part.Participant) {
	if s := m.sampleOf(p); s != nil && now.After(s.at) {
		s.advance(s.media.SFU.Counters())
		m.record(now, p, s)
	}
}

// findLinks finds the worst link on the path of each remote source.
func (m *Meters) findLinks() {
	clear(m.links)
	m.VisitUpstreams(func(source room.SourceName, path []identity.Name, links *route.Table) {
		if m.links == nil {
			m.links = make(map[room.SourceName]summary.Hop)
		}
		m.links[source] = worstLink(links, path)
	})
}

// advance ends an interval at these counters.
func (s *sample) advance(c sfu.Counters) {
	s.lastUplink = advance(&s.uplink, summary.Traffic{Packets: c.Expected, Lost: c.Lost, Bytes: c.Octets})
	s.lastDownlink = advance(&s.downlink, summary.Traffic{Packets: c.Reported, Lost: c.ReportedLost, Bytes: c.ForwardedOctets})
}

// record gives p's meter the interval that was just counted.
func (m *Meters) record(now time.Time, p part.Participant, s *sample) {
	own := m.meterOf(p)
	if s.at.IsZero() {
		s.at = s.media.ConnectedAt
		own.AddConnection()
	}
	status := s.media.SFU.ReceptionStatus()
	in := summary.Interval{
		Length: max(now.Sub(s.at), 0), Relayed: m.isRelayed(now, p, s), RTT: s.media.SFU.RTT(),
		Uplink: s.lastUplink, Downlink: s.lastDownlink,
		Estimate: int(status.Estimate), Paused: summary.Limits(status.Paused), Reduced: summary.Limits(status.Reduced),
		Overloaded: m.SFU.IsOverloaded(), Shedding: m.SFU.ShedsVideo(),
	}
	if len(m.links)+len(m.lossySenders) > 0 {
		in.Link, in.SenderLoss = m.upstreamOf(s.media.SFU)
	}
	s.at = now
	own.Add(now, &in)
}

func worstLink(links *route.Table, path []identity.Name) (worst summary.Hop) {
	for i := 1; i < len(path); i++ {
		if loss := links.Loss(path[i-1], path[i]); loss >= worst.Loss {
			worst = summary.Hop{From: string(path[i-1]), To: string(path[i]), Loss: loss}
		}
	}
	return worst
}

// advance returns the growth of a total. Its loss may have shrunk, because a packet that counted as lost has arrived.
func advance(total *summary.Traffic, to summary.Traffic) summary.Traffic {
	from := *total
	to.Lost = max(to.Lost, from.Lost)
	*total = to
	return summary.Traffic{Packets: to.Packets - from.Packets, Lost: to.Lost - from.Lost, Bytes: to.Bytes - from.Bytes}
}

// upstreamOf returns the worst link and the worst local uplink that a receiver's media has passed.
func (m *Meters) upstreamOf(r *sfu.Participant) (link summary.Hop, senderLoss float64) {
	for source := range r.Received() {
		if hop, isRemote := m.links[source]; !isRemote {
			senderLoss = max(senderLoss, m.lossySenders[source.Endpoint()])
		} else if link.From == "" || hop.Loss > link.Loss {
			link = hop
		}
	}
	return link, senderLoss
}

// isRelayed reports whether p's media passes a TURN server.
func (m *Meters) isRelayed(now time.Time, p part.Participant, s *sample) bool {
	if m.service.IsRelay == nil || now.Sub(s.remoteAt) < remoteInterval {
		return s.isRelayed
	}
	s.remoteAt = now
	if remote := p.RemoteAddr(); remote.IsValid() && remote != s.remote {
		s.remote = remote
		s.isRelayed = m.service.IsRelay(remote)
	}
	return s.isRelayed
}
