package link

import (
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
)

// Report describes one peer and the link to it. Counters start when the peer becomes a member.
type Report struct {
	Name       identity.Name
	Addr       netip.AddrPort // source of its heartbeats, or its first advertised address
	Alive      bool           // heartbeats flow in both directions
	Outages    uint64         // how often Alive became false
	RTT        time.Duration  // smoothed; 0 if unknown
	MinRTT     time.Duration  // of the last 10 s
	Loss       float64        // of heartbeats to the peer, 0 to 1
	Control    bool           // frames can be sent
	Media      bool           // media can be sent
	DownReason string         // error of this node's last attempt to dial either connection
	Version    uint16         // negotiated; 0 without a link
	Region     string         // from the peer's Hello
	Carrier    CarrierReport
	// Secrets are the peer's, by its last valid heartbeat. The first signed that heartbeat; the others are the peer's claim.
	Secrets []identity.Fingerprint

	Sent, Dropped       [Classes]Count // media datagrams
	Repair              Count          // retransmissions and parity
	Received            Count
	FramesOut, FramesIn Count
	Unknown             uint64 // frames of newer versions, skipped
	Misbehaved          uint64
}

// CarrierReport describes the path of media toward a peer, since the link came up. It is empty for a link without loss repair.
type CarrierReport struct {
	Repairing bool
	Estimate  int // bits per second; 0 while the path has shown no limit
	repair.Loss
}

// Contact returns the last signs of life between this node and a peer, or the zero value for a node that is no member.
func (e *Endpoint) Contact(peer identity.Name) liveness.Contact {
	p := e.peer(peer)
	if p == nil {
		return liveness.Contact{}
	}
	p.monitor.mu.Lock()
	defer p.monitor.mu.Unlock()
	return p.monitor.detector.Contact()
}

// Quality is the part of a [Report] that routing needs.
type Quality struct {
	Name         identity.Name
	Alive, Media bool
	RTT, MinRTT  time.Duration
	Loss         float64
}

// AppendChanged appends the quality of the peers that are new, or for which it has changed since the last call.
func (e *Endpoint) AppendChanged(dst []Quality) []Quality {
	now := time.Now()
	for _, p := range e.peers.Load().list {
		w := &p.monitor
		w.mu.Lock()
		q := Quality{Name: p.name, Alive: w.detector.LastState() == Alive, Loss: w.detector.Loss()}
		q.RTT, q.MinRTT = w.detector.RTT(now)
		if l := p.up.Load(); l != nil {
			q.Media = l.media.ready()
		}
		if q != w.quality {
			w.quality = q
			dst = append(dst, q)
		}
		w.mu.Unlock()
	}
	return dst
}

// Peers returns a report for every peer, sorted by name.
func (e *Endpoint) Peers() []Report {
	now := time.Now()
	all := make([]Report, 0, len(e.peers.Load().list))
	for _, p := range e.peers.Load().list {
		w := &p.monitor
		w.mu.Lock()
		r := Report{
			Name: p.name, Addr: w.detector.Path(), Loss: w.detector.Loss(), Outages: w.changes.Load() / 2,
			Received: p.stats.mediaIn.count(), FramesOut: p.stats.framesOut.count(), FramesIn: p.stats.framesIn.count(),
			Unknown: p.stats.unknown.Load(), Misbehaved: p.stats.refused.Load(), Repair: p.stats.repair.count(),
		}
		r.Secrets = slices.DeleteFunc(slices.Clone(w.secrets[:]), func(f identity.Fingerprint) bool { return f == identity.Fingerprint{} })
		r.Alive = w.detector.LastState() == Alive
		r.RTT, r.MinRTT = w.detector.RTT(now)
		w.mu.Unlock()
		for c := range Classes {
			r.Sent[c], r.Dropped[c] = p.stats.mediaOut[c].count(), p.stats.mediaDrop[c].count()
		}
		if l := p.up.Load(); l != nil {
			r.Control = true
			r.Media = l.media.ready()
			r.Version = l.version
			r.Region = l.hello.Region
			r.Carrier = l.media.report()
		}
		r.DownReason = p.downReason()
		if !r.Addr.IsValid() {
			r.Addr = p.firstAddr()
		}
		all = append(all, r)
	}
	return all
}

// PortStats counts traffic on the link port that does not come from a member.
type PortStats struct {
	Datagrams  uint64 // neither QUIC nor a heartbeat of this cluster
	Heartbeats uint64 // valid, but from a node that is not a member
	Handshakes uint64 // started, including those of members
}

// PortStats returns the current counters.
func (e *Endpoint) PortStats() PortStats {
	e.handshakes.mu.Lock()
	defer e.handshakes.mu.Unlock()
	return PortStats{e.heartbeats.rejected.Load(), e.heartbeats.nonMember.Load(), e.handshakes.admitted}
}
