package metering

import (
	"iter"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

var (
	start = time.Unix(1_800_000_000, 0)
	ann   = muc.Occupant{Nick: "0000000a", JID: "ann@example.org/r", Joined: 1}
)

// client is Ann, who has no media.
type client struct{ part.Participant }

func (client) Endpoint() room.EndpointID { return room.EndpointID(ann.Nick) }
func (client) JID() string               { return ann.JID }
func (client) Person() string            { return "ann" }
func (client) Kind() string              { return "chat" }
func (client) Media() (part.Media, bool) { return part.Media{}, false }

type roster struct {
	part.Roster
	local part.Participant // nil if there is none
}

func (r *roster) Participant(room.EndpointID) part.Participant { return r.local }
func (r *roster) ParticipantByJID(string) part.Participant     { return r.local }
func (r *roster) LacksMedia(room.EndpointID) bool              { return true }

func (r *roster) Locals() iter.Seq[room.EndpointID] {
	return func(yield func(room.EndpointID) bool) {
		if r.local != nil {
			yield(r.local.Endpoint())
		}
	}
}

// rig is a main room at one node.
type rig struct {
	*Meters
	roster    roster
	summaries []summary.Summary
}

func newRig(node identity.Name) *rig {
	r := &rig{roster: roster{local: client{}}}
	main := &part.Room{
		JID: "r@conference.example.org", Self: node, Log: slog.New(slog.DiscardHandler), Roster: &r.roster,
		VisitUpstreams: func(func(room.SourceName, []identity.Name, *route.Table)) {},
	}
	main.Main = main
	service := &Service{
		Domain:    "example.org",
		Logger:    func(string) *slog.Logger { return main.Log },
		OnSummary: func(s summary.Summary) { r.summaries = append(r.summaries, s) },
		User:      func(person string) *rights.Person { return &rights.Person{ID: person} },
	}
	main.Parts = service.Parts(main)
	r.Meters = part.Find[*Meters](main)
	return r
}

func TestSessionHasOneSummaryAfterAMove(t *testing.T) {
	for _, c := range []struct {
		arrival  part.Arrival
		draining bool
		want     summary.Arrival
	}{
		{part.Arrival{AfterCrash: true}, true, summary.FailedOver},
		{part.Arrival{Planned: true}, true, summary.Drained},
		{part.Arrival{Planned: true}, false, summary.Overloaded},
		{part.Arrival{}, false, summary.Resumed},
	} {
		from, to := newRig("first"), newRig("second")
		from.service.Draining = func() bool { return c.draining }
		from.Joined(start, ann)
		c.arrival.Occupant = ann
		c.arrival.Value = new(session.Participant)
		from.Export(client{}, c.arrival.Value)
		from.Left(start.Add(time.Minute), muc.Left{Occupant: ann, Cause: muc.Moved})
		to.Import(start.Add(time.Minute), c.arrival)
		to.Left(start.Add(time.Hour), muc.Left{Occupant: ann, Cause: muc.Kicked})

		if len(from.summaries) != 0 || len(to.summaries) != 1 {
			t.Fatalf("the summaries are %+v and %+v", from.summaries, to.summaries)
		}
		s := to.summaries[0]
		got := []string{s.ID, s.User, s.Kind, s.Reason, string(s.Nodes[1].Cause), s.End.Sub(s.Start).String()}
		want := []string{from.SessionID(ann.JID, ann.Joined), "ann", "chat", "removed", string(c.want), "1h0m0s"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if brief := to.SummaryOf(ann.JID); brief.ID != s.ID || brief.User != "" {
			t.Errorf("events get %+v", brief)
		}
	}
}

func TestMeterLastsAsLongAsItsParticipant(t *testing.T) {
	r := newRig("node")
	r.Joined(start, ann)
	breakout := *r.Room
	breakout.IsBreakout = true
	breakout.Roster = new(roster)
	r.service.Parts(&breakout)[0].Tick(start)
	r.Tick(start)
	if len(r.sessions) != 1 {
		t.Fatal("the meter of a present participant is gone")
	}
	r.roster.local = nil
	r.Tick(start.Add(sampleInterval))
	if len(r.sessions) != 0 {
		t.Error("the meter outlasts its participant")
	}
}

func TestStandbySummarizesOnlyForAFailedNode(t *testing.T) {
	for isServing, want := range map[bool]int{true: 0, false: 1} {
		holder, standby := newRig("holder"), newRig("standby")
		standby.service.Serving = func(identity.Name, time.Time) bool { return isServing }
		holder.Joined(start, ann)
		record := &session.Participant{Room: holder.JID}
		holder.Snapshot(start, client{}, record)
		standby.service.SummarizeLost(record, start.Add(time.Minute))
		if len(standby.summaries) != want {
			t.Errorf("with a holder that serves (%t), the summaries are %+v", isServing, standby.summaries)
		}
	}
}
