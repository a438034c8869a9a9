package sip

import (
	"math/bits"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/sip/sdp"
)

const (
	// recentCalls is how many calls [TrunkStatus.Recent] covers.
	recentCalls = 10
	// minJudged is the length from which a call without a packet counts as one without audio.
	minJudged = 3 * time.Second
)

// Registration is the state of an account at this node.
type Registration string

// The states of an account.
const (
	Standby     Registration = "standby" // another node registers it
	Registering Registration = "registering"
	Registered  Registration = "registered"
	Failed      Registration = "failed"
)

// Status describes a server. Counters run from the start of the node, or from when the trunk was added.
type Status struct {
	Error        string // why the ports are not open
	MediaPorts   config.PortRange
	Trunks       []TrunkStatus
	Unlisted     uint64
	LastUnlisted netip.Addr
	Malformed    uint64
	Overload     uint64
}

// TrunkStatus describes a trunk at this node.
type TrunkStatus struct {
	Name              string
	Registration      Registration
	RegistrationError string
	IsRefused         bool // the registrar answers, and refuses the account

	Calls        int
	Answered     uint64
	Busy         uint64 // calls that found no free port
	Incompatible uint64 // calls that were refused for their codecs, keys or extensions
	// Incompatibility is why the latest call was refused, and "" once another has been answered.
	Incompatibility string

	// The following count calls that have ended.
	WithoutAudio               uint64 // they received no RTP, or no ACK
	Recent, RecentWithoutAudio int
	LacksKeys                  bool       // the latest call had neither telephone-event nor a key by INFO
	RefusedAudioFrom           netip.Addr // in the latest call without audio
	PacketsReceived            uint64
	PacketsLost                uint64
	PacketsSent                uint64
}

// Status returns nil at a node that is not meant to answer calls, as does a nil server.
func (s *Server) Status() *Status {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.endpoint == nil && s.failure == nil {
		return nil
	}
	status := &Status{
		MediaPorts: s.opts.Ports.Media, LastUnlisted: s.unlisted,
		Unlisted: s.dropped.Unlisted.Load(), Malformed: s.dropped.Malformed.Load(), Overload: s.dropped.Overload.Load(),
	}
	if s.failure != nil {
		status.Error = s.failure.Error()
	}
	for _, t := range s.trunks {
		one := t.counts
		one.Name = t.settings.Name
		one.RecentWithoutAudio = bits.OnesCount16(t.silence & (1<<recentCalls - 1))
		if r := t.registration; r != nil {
			one.Registration = r.state
			if r.failure != nil {
				one.RegistrationError = r.failure.Error()
				one.IsRefused = !r.isCutOff
			}
		}
		status.Trunks = append(status.Trunks, one)
	}
	return status
}

// count changes a trunk's counters.
func (s *Server) count(t *trunk, change func(*TrunkStatus)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&t.counts)
}

// countEnd adds a call that has ended to its trunk.
func (s *Server) countEnd(d *dialog) {
	stats, t := d.call.stream.Stats(), d.trunk
	silent := !d.established || stats.Received == 0 && !d.call.OnHold()
	s.mu.Lock()
	defer s.mu.Unlock()
	t.counts.Calls--
	t.counts.PacketsReceived += stats.Received
	t.counts.PacketsLost += stats.Lost
	t.counts.PacketsSent += stats.Sent
	if !silent && time.Since(d.began) >= minJudged {
		t.counts.LacksKeys = !d.gotKey && d.session.Stream().Events[0] == sdp.NoEvents
	}
	if silent && time.Since(d.began) < minJudged {
		return
	}
	t.silence <<= 1
	t.counts.Recent = min(t.counts.Recent+1, recentCalls)
	if silent {
		t.silence |= 1
		t.counts.WithoutAudio++
		t.counts.RefusedAudioFrom = stats.Refused
	}
}
