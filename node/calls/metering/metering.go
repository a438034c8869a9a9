package metering

import (
	"encoding/json"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// maxSnapshotAge is how long standby records reuse an encoded meter.
const maxSnapshotAge = 5 * time.Second

// meter is the meter of one session.
type meter struct {
	*summary.Meter
	encoded   []byte // for its standby records
	encodedAt time.Time
	result    *summary.Summary // once the session has ended
}

// Meters gives each session of a room a meter, passes it from node to node, and sums it up when the session ends.
type Meters struct {
	*part.Room
	part.Base
	service  *Service
	sessions map[string]*meter // by full JID; the rooms of a meeting share the map

	samples      map[part.Participant]*sample
	sampledAt    time.Time
	links        map[room.SourceName]summary.Hop // the worst on the path of each remote source
	lossySenders map[room.EndpointID]float64     // while collect runs
}

var _ interface {
	part.MediaObserver
	part.OccupantObserver
	part.SessionCarrier
} = (*Meters)(nil)

// meterOf returns a meter that nobody reads for a visitor whose session has ended in the main room.
func (m *Meters) meterOf(p part.Participant) *meter {
	if known := m.sessions[p.JID()]; known != nil {
		return known
	}
	return &meter{Meter: summary.NewMeter(time.Now(), string(m.Self))}
}

// meetingID returns the ID under which events name the meeting.
func (m *Meters) meetingID() string {
	for reporter := range part.All[interface{ MeetingID() string }](m.Main) {
		return reporter.MeetingID()
	}
	return ""
}

func (m *Meters) Joined(now time.Time, o muc.Occupant) {
	if m.IsBreakout {
		return
	}
	begun := summary.NewMeter(now, string(m.Self))
	begun.ID = m.SessionID(o.JID, o.Joined)
	m.sessions[o.JID] = &meter{Meter: begun}
}

func (m *Meters) Export(p part.Participant, value *session.Participant) {
	value.Meter = m.encode(m.meterOf(p))
}

func (m *Meters) Snapshot(now time.Time, p part.Participant, value *session.Participant) {
	own := m.meterOf(p)
	if now.Sub(own.encodedAt) >= maxSnapshotAge {
		own.encoded = m.encode(own)
		own.encodedAt = now
	}
	value.Meter = own.encoded
}

func (m *Meters) encode(own *meter) []byte {
	own.Meeting = m.meetingID()
	own.Draining = m.service.Draining != nil && m.service.Draining()
	return own.Encode()
}

func (m *Meters) Import(now time.Time, a part.Arrival) {
	o := a.Occupant
	if a.Value != nil {
		m.sessions[o.JID] = &meter{Meter: m.resume(now, a)}
	}
	if own := m.sessions[o.JID]; own != nil && !m.IsBreakout {
		own.ID = m.SessionID(o.JID, o.Joined)
	}
}

// resume returns the meter of a participant that arrives from another node.
func (m *Meters) resume(now time.Time, a part.Arrival) *summary.Meter {
	meter, err := summary.Decode(a.Value.Meter)
	if err != nil {
		o := &a.Value.Occupancy
		if main := a.Value.Main; main != nil {
			o = &main.Occupancy
		}
		meter = summary.NewPartialMeter(o.Joined, a.Value.Occupancy.Node)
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
	meter.Arrive(now, string(m.Self), cause)
	return meter
}

// HandleStatistics takes what a client reports on its bridge channel, and returns the answer or nil.
func (m *Meters) HandleStatistics(now time.Time, p part.Participant, message bridge.Message) bridge.Message {
	switch message := message.(type) {
	case bridge.EndpointStats:
		m.handleStats(now, p, message)
	case bridge.Report:
		m.handleReport(now, p, message)
		if message.Interval == 0 { // the first on a channel asks for the session's ID
			return bridge.Session{ID: m.meterOf(p).ID}
		}
	}
	return nil
}

// handleReport counts what Atoll's page has seen.
func (m *Meters) handleReport(now time.Time, p part.Participant, r bridge.Report) {
	m.meterOf(p).AddReport(now, summary.Report{
		Interval: r.Interval, Lag: r.Lag, CPULimited: r.CPULimited, BandwidthLimited: r.BandwidthLimited, Frozen: r.Frozen,
		Frames: r.Frames, DroppedFrames: r.DroppedFrames, Samples: r.Samples, ConcealedSamples: r.ConcealedSamples,
	})
}

// handleStats counts the fields of lib-jitsi-meet's statistics that the node cannot measure itself.
func (m *Meters) handleStats(now time.Time, p part.Participant, message bridge.EndpointStats) {
	var stats summary.Stats
	if json.Unmarshal(message.Fields["connectionQuality"], &stats.Quality) != nil {
		stats.Quality = nil
	}
	var loss struct{ Upload, Download *float64 }
	if json.Unmarshal(message.Fields["packetLoss"], &loss) == nil {
		stats.UplinkLoss = loss.Upload
		stats.DownlinkLoss = loss.Download
	}
	m.meterOf(p).AddStats(now, stats)
}

func (m *Meters) MediaFailed(p part.Participant) { m.meterOf(p).AddFailure() }

// Left ends a session, unless it goes on at another node or in the main room.
func (m *Meters) Left(now time.Time, e muc.Left) {
	if p := m.Roster.ParticipantByJID(e.Occupant.JID); p != nil && !m.IsBreakout && e.Cause != muc.Moved {
		m.finish(now, p, e.Cause)
	}
}

// SummaryOf returns the summary of a session that has just ended, without its user and its series, or nil.
func (m *Meters) SummaryOf(jid string) *summary.Summary {
	if own := m.sessions[jid]; own != nil {
		return own.result
	}
	return nil
}

// Abandon ends all sessions after a panic.
func (m *Meters) Abandon() {
	defer m.Contain() // making a summary may have been what panicked
	for id := range m.Roster.Locals() {
		if p := m.Roster.Participant(id); !m.IsBreakout && m.meterOf(p).ID != "" {
			m.finish(time.Now(), p, muc.Failed)
		}
	}
}

func (m *Meters) finish(now time.Time, p part.Participant, cause muc.Cause) {
	own := m.meterOf(p)
	sum := own.Summary(now)
	own.ID = "" // it has had its summary
	sum.Room = m.JID
	sum.Meeting = m.meetingID()
	sum.Participant = string(p.Endpoint())
	sum.Reason = part.LeaveReason(cause)
	sum.Kind = p.Kind()
	own.result = m.service.conclude(m.Log, sum, p.Person())
}
