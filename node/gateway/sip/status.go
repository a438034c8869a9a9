package sip

import (
	"math/bits"
	"net/netip"
	"time"
)

const (
	// RecentCalls is how many calls [TrunkStatus.RecentWithoutAudio] covers.
	RecentCalls = 10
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
	Error        string        `json:"error,omitempty"` // why the ports are not open
	MediaPorts   string        `json:"media_ports"`
	MaxCalls     int           `json:"max_calls"`
	Trunks       []TrunkStatus `json:"trunks"`
	Unlisted     uint64        `json:"unlisted"`
	LastUnlisted netip.Addr    `json:"last_unlisted,omitzero"`
	Malformed    uint64        `json:"malformed"`
	Overload     uint64        `json:"overload"`
}

// TrunkStatus describes a trunk at this node.
type TrunkStatus struct {
	Name              string       `json:"name"`
	Registration      Registration `json:"registration,omitempty"`
	RegistrationError string       `json:"registration_error,omitempty"`

	Calls        int    `json:"calls"`
	Answered     uint64 `json:"answered"`
	Busy         uint64 `json:"busy"`         // calls that found no free port
	Incompatible uint64 `json:"incompatible"` // calls that were refused for their codecs, keys or extensions
	// Incompatibility is why the latest call was refused, and "" once another has been answered.
	Incompatibility string `json:"incompatibility,omitempty"`

	// The following count calls that have ended.
	WithoutAudio       uint64     `json:"without_audio"` // they received no RTP, or no ACK
	RecentWithoutAudio int        `json:"recent_without_audio"`
	RefusedAudioFrom   netip.Addr `json:"refused_audio_from,omitzero"` // in the latest call without audio
	PacketsReceived    uint64     `json:"packets_received"`
	PacketsLost        uint64     `json:"packets_lost"`
	PacketsSent        uint64     `json:"packets_sent"`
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
		MediaPorts: s.opts.Ports.Media.String(), MaxCalls: s.opts.Ports.Media.Calls(), Trunks: []TrunkStatus{}, LastUnlisted: s.unlisted,
		Unlisted: s.dropped.Unlisted.Load(), Malformed: s.dropped.Malformed.Load(), Overload: s.dropped.Overload.Load(),
	}
	if s.failure != nil {
		status.Error = s.failure.Error()
	}
	for _, t := range s.trunks {
		one := t.counts
		one.Name, one.RecentWithoutAudio = t.settings.Name, bits.OnesCount16(t.silence&(1<<RecentCalls-1))
		if r := t.registration; r != nil {
			one.Registration, one.RegistrationError = r.state, r.failure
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
	switch {
	case !silent:
		t.silence <<= 1
	case time.Since(d.began) >= minJudged:
		t.silence = t.silence<<1 | 1
		t.counts.WithoutAudio++
		t.counts.RefusedAudioFrom = stats.Refused
	}
}
