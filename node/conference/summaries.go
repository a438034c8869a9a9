package conference

import (
	"encoding/json"
	"log/slog"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/webhook/observer"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// summaries gives each session a meter, passes it from node to node, and sums it up when the session ends. A session
// has one meter in its main room and its breakout rooms.
type summaries struct {
	*core
	part.Base
	sampler  *sampler
	observer *observer.Observer // of the main room
}

// begin starts the meter of a participant that has joined the main room.
func (s *summaries) begin(now time.Time, p *participant, o muc.Occupant) {
	p.meter = summary.NewMeter(now, string(s.Self))
	s.identify(p, o)
}

// identify takes p's occupant of the main room.
func (s *summaries) identify(p *participant, o muc.Occupant) { p.meter.ID = s.observer.Session(o) }

// export returns p's meter for another node.
func (s *summaries) export(p *participant) []byte {
	p.meter.Meeting, p.meter.Draining = s.observer.Meeting(), s.cfg.Draining != nil && s.cfg.Draining()
	return p.meter.Encode()
}

// exportForStandby renews p's encoded meter less often than its record may be renewed.
func (s *summaries) exportForStandby(now time.Time, p *participant) []byte {
	if now.Sub(p.meterEncodedAt) >= maxRecordAge {
		p.encodedMeter, p.meterEncodedAt = s.export(p), now
	}
	return p.encodedMeter
}

// resume returns the meter of a participant that arrives from another node.
func (s *summaries) resume(now time.Time, a Arrival) *summary.Meter {
	meter, err := summary.Decode(a.Participant.Meter)
	if err != nil { // the statistics must not cost the session
		o := &a.Participant.Occupancy
		if main := a.Participant.Main; main != nil {
			o = &main.Occupancy
		}
		meter = summary.NewPartialMeter(o.Joined, a.Participant.Occupancy.Node)
	}
	cause := summary.Overloaded
	switch {
	case a.AfterCrash:
		cause = summary.FailedOver
	case meter.Draining:
		cause = summary.Drained
	case !a.Planned:
		cause = summary.Resumed
	case err != nil:
		cause = summary.Moved
	}
	meter.Arrive(now, string(s.Self), cause)
	return meter
}

// handleReport counts what Atoll's page has seen. Its first report on a channel asks for the session's ID.
func (s *summaries) handleReport(now time.Time, p *participant, r bridge.Report) {
	if r.Interval == 0 {
		s.roster.send(p.endpoint, bridge.Session{ID: p.meter.ID})
	}
	p.meter.AddReport(now, summary.Report{
		Interval: r.Interval, Lag: r.Lag, CPULimited: r.CPULimited, BandwidthLimited: r.BandwidthLimited, Frozen: r.Frozen,
		Frames: r.Frames, DroppedFrames: r.DroppedFrames, Samples: r.Samples, ConcealedSamples: r.ConcealedSamples,
	})
}

// handleStats counts the fields of lib-jitsi-meet's statistics that the node cannot measure itself.
func (s *summaries) handleStats(now time.Time, p *participant, m bridge.EndpointStats) {
	var stats summary.Stats
	if json.Unmarshal(m.Fields["connectionQuality"], &stats.Quality) != nil {
		stats.Quality = nil
	}
	var loss struct{ Upload, Download *float64 }
	if json.Unmarshal(m.Fields["packetLoss"], &loss) == nil {
		stats.UplinkLoss, stats.DownlinkLoss = loss.Upload, loss.Download
	}
	p.meter.AddStats(now, stats)
}

// left ends the session of an occupant who has left, and returns its summary. It returns nil if the session goes on.
func (s *summaries) left(now time.Time, e muc.Left) *summary.Summary {
	p := s.roster.byJID[e.Occupant.JID]
	if p == nil || s.IsBreakout || e.Cause == muc.Moved {
		return nil
	}
	s.sampler.flush(now, p)
	if guest := p.guest(); guest != nil {
		p.visit.room.sampler.flush(now, guest)
	}
	return s.finish(now, p, observer.Reason(e.Cause))
}

// Abandon ends all sessions after a panic.
func (s *summaries) Abandon() {
	defer s.Contain() // making a summary may have been what panicked
	for _, p := range s.roster.local {
		if !s.IsBreakout && p.meter.ID != "" {
			s.finish(time.Now(), p, observer.Reason(muc.Failed))
		}
	}
}

func (s *summaries) finish(now time.Time, p *participant, reason string) *summary.Summary {
	sum := p.meter.Summary(now)
	p.meter.ID = "" // it has had its summary
	sum.Room, sum.Meeting, sum.Participant, sum.Reason = s.JID, s.observer.Meeting(), string(p.endpoint), reason
	sum.Kind = p.Kind()
	return s.cfg.conclude(s.Log, sum, p.session.Person())
}

// SummarizeLost ends the session of an expired standby record, if the node that served it has died or restarted.
func (r *Rooms) SummarizeLost(p *session.Participant, end time.Time) {
	meter, err := summary.Decode(p.Meter)
	if err != nil || meter.ID == "" {
		return
	}
	s := meter.Summary(end)
	if last := s.Nodes[len(s.Nodes)-1]; r.cfg.Serving != nil && r.cfg.Serving(identity.Name(last.Node), last.From) {
		return
	}
	s.Room, _ = mapper.Mapper{Domain: r.cfg.Domain}.Main(p.Room)
	s.Participant, s.Reason, s.NodeFailed = string(p.Endpoint), observer.Reason(muc.Failed), true
	r.cfg.conclude(r.cfg.Log.With("conference", r.id(s.Room)), s, p.Stream.Person)
}

// conclude judges, logs and delivers a summary. It returns the summary without its user and its series.
func (cfg *Config) conclude(log *slog.Logger, s summary.Summary, person string) *summary.Summary {
	if cfg.Judge != nil {
		s.Verdict = cfg.Judge(&s)
	}
	log.Info("session ended",
		"session", s.ID, "participant", s.Participant, "reason", s.Reason, "lasted", s.End.Sub(s.Start).Round(time.Second),
		"cause", s.Verdict.Cause, "verdict", s.Verdict.Text, "handovers", s.HandOvers, "transport", s.Transport.Protocol, "rtt_ms", int(s.RTT.Mean),
		"uplink_loss", s.Uplink.Loss.Mean, "uplink_worst_loss", s.Uplink.Loss.Worst.Value, "uplink_kbps", s.Uplink.Bitrate.Mean,
		"downlink_loss", s.Downlink.Loss.Mean, "downlink_worst_loss", s.Downlink.Loss.Worst.Value, "downlink_kbps", s.Downlink.Bitrate.Mean,
		"paused_seconds", max(s.Paused.Downlink, s.Paused.Link, s.Paused.Overload))
	brief := s.Brief()
	if cfg.OnSummary == nil {
		return &brief
	}
	if cfg.Login != nil && person != "" {
		if user := cfg.Login.User(person); user != nil {
			s.User = user.ID
		}
	}
	cfg.OnSummary(s)
	return &brief
}
