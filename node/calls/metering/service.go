// Package metering is the part of a conference that measures each session, and sums it up when it ends.
//
// A session has one meter (node/calls/summary), which the main room keeps, also while the participant is in a breakout
// room. The room that has its media feeds it every two seconds, and when a media session ends or moves. The meter travels in
// the session value. The main room in which the session ends logs its summary and passes it on. If its node dies and the
// client does not resume, the standby does that when the record expires ([Service.SummarizeLost]).
package metering

import (
	"log/slog"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/calls/verdict"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Service is shared by the rooms of a node. Its functions are called from several goroutines, and must not block.
type Service struct {
	Domain string
	// Logger returns the log of a room.
	Logger func(jid string) *slog.Logger

	// The rest may be nil.

	// OnSummary gets the summary of every session that ends here.
	OnSummary func(summary.Summary)
	// User returns the current data of a logged-in user, or nil.
	User func(person string) *rights.Person
	// IsRelay reports whether an address is a TURN server's, and Draining whether the node is being drained.
	IsRelay  func(netip.AddrPort) bool
	Draining func() bool
	// Serving reports whether another node serves clients and has not restarted since a time on its own clock.
	Serving func(node identity.Name, since time.Time) bool
}

// Parts is a [part.Factory].
func (sv *Service) Parts(r *part.Room) []part.Part {
	m := &Meters{Room: r, service: sv, samples: make(map[part.Participant]*sample)}
	if r.IsBreakout {
		m.sessions = part.Find[*Meters](r.Main).sessions
	} else {
		m.sessions = make(map[string]*meter)
	}
	return []part.Part{m}
}

// SummarizeLost ends the session of an expired standby record, if the node that served it has died or restarted.
func (sv *Service) SummarizeLost(p *session.Participant, end time.Time) {
	meter, err := summary.Decode(p.Meter)
	if err != nil || meter.ID == "" {
		return
	}
	s := meter.Summary(end)
	last := s.Nodes[len(s.Nodes)-1]
	if sv.Serving != nil && sv.Serving(identity.Name(last.Node), last.From) {
		return
	}
	s.Room, _ = mapper.Mapper{Domain: sv.Domain}.Main(p.Room)
	s.Participant = string(p.Endpoint)
	s.Reason = part.LeaveReason(muc.Failed)
	s.NodeFailed = true
	sv.conclude(sv.Logger(s.Room), s, p.Stream.Person)
}

// conclude judges, logs and delivers a summary. It returns the summary without its user and its series.
func (sv *Service) conclude(log *slog.Logger, s summary.Summary, person string) *summary.Summary {
	s.Verdict = verdict.Of(&s)
	log.Info("session ended",
		"session", s.ID, "participant", s.Participant, "reason", s.Reason, "lasted", s.End.Sub(s.Start).Round(time.Second),
		"cause", s.Verdict.Cause, "verdict", s.Verdict.Text, "handovers", s.HandOvers, "transport", s.Transport.Protocol, "rtt_ms", int(s.RTT.Mean),
		"uplink_loss", s.Uplink.Loss.Mean, "uplink_worst_loss", s.Uplink.Loss.Worst.Value, "uplink_kbps", s.Uplink.Bitrate.Mean,
		"downlink_loss", s.Downlink.Loss.Mean, "downlink_worst_loss", s.Downlink.Loss.Worst.Value, "downlink_kbps", s.Downlink.Bitrate.Mean,
		"paused_seconds", max(s.Paused.Downlink, s.Paused.Link, s.Paused.Overload))
	brief := s.Brief()
	if sv.OnSummary == nil {
		return &brief
	}
	if sv.User != nil && person != "" {
		if user := sv.User(person); user != nil {
			s.User = user.ID
		}
	}
	sv.OnSummary(s)
	return &brief
}
