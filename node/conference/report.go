package conference

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// Report describes a room for the admin API.
type Report struct {
	Room         string
	Nodes        []string // the holders, this node first
	Sequencer    string
	Relaying     bool // this node is another's relay or ingress
	Recording    bool // this node records it
	Encrypted    bool // by the web client, end to end
	Participants []ParticipantReport
	Sources      []SourceReport
}

// SourceReport describes a source for the admin API.
type SourceReport struct {
	sfu.SourceReport
	Node string   // its origin
	Path []string // the nodes that it passes, origin first; empty for a local or unsubscribed source
	Want int      // the subscribed or sent height
}

// ParticipantReport describes a participant for the admin API.
type ParticipantReport struct {
	Endpoint  string
	Name      string // the display name, only from [Rooms.Report]
	Node      string
	Moderator bool
	Media     bool // a transport is open
	Channel   bool // a bridge channel is open
	Suspended bool // its socket is lost
}

// Reports returns the reports of the rooms that answer before ctx ends, sorted by name.
func (r *Rooms) Reports(ctx context.Context) []Report {
	answers := make(chan Report, 16)
	r.mu.Lock()
	asked := 0
	for _, c := range r.rooms {
		queued := c.mailbox.Put(func(c *Conference, now time.Time) {
			select {
			case answers <- c.report(now):
			case <-ctx.Done():
			}
		})
		if queued {
			asked++
		}
	}
	r.mu.Unlock()
	reports := make([]Report, 0, asked)
	for len(reports) < asked && ctx.Err() == nil {
		select {
		case a := <-answers:
			reports = append(reports, a)
		case <-ctx.Done():
		}
	}
	slices.SortFunc(reports, func(a, b Report) int { return strings.Compare(a.Room, b.Room) })
	return reports
}

// Report returns the report of one room with the names of its participants, or an empty one if this node does not have the room.
func (r *Rooms) Report(ctx context.Context, jid string) (Report, error) {
	answer := make(chan Report, 1)
	err := r.call(ctx, jid, func(c *Conference, now time.Time) error {
		report := c.report(now)
		for i, p := range report.Participants {
			o, _ := c.MUC.Occupant(p.Endpoint)
			report.Participants[i].Name = o.Name()
		}
		answer <- report
		return nil
	})
	switch {
	case errors.Is(err, part.ErrNoRoom):
		return Report{}, nil
	case err != nil:
		return Report{}, err
	}
	return <-answer, nil
}

func (c *Conference) report(now time.Time) Report {
	rep := Report{
		Room: c.JID, Nodes: []string{string(c.Self)}, Sequencer: string(c.Replica.Sequencer()), Encrypted: c.MUC.IsEncrypted(),
		Participants: []ParticipantReport{}, Sources: []SourceReport{}, Relaying: c.exchange.IsRelaying(), Recording: c.isCapturing(),
	}
	for _, n := range c.Peers.Holders {
		rep.Nodes = append(rep.Nodes, string(n))
	}
	for _, o := range c.MUC.Occupants() {
		entry := ParticipantReport{Endpoint: o.Nick, Node: string(c.Self), Moderator: o.Moderator()}
		if p := c.roster.byJID[o.JID]; p != nil {
			entry.Media = p.transport != nil
			entry.Channel = p.channel != nil
			entry.Suspended = p.isSuspended()
		} else if r := c.roster.remote[room.EndpointID(o.Nick)]; r != nil {
			entry.Node = string(r.node)
		}
		rep.Participants = append(rep.Participants, entry)
	}
	upstreams := make(map[room.SourceName]route.Upstream)
	for _, u := range c.exchange.UpstreamPaths() {
		upstreams[u.Source] = u
	}
	for _, s := range c.SFU.Report(now) {
		s.Relays = slices.DeleteFunc(s.Relays, func(node string) bool { return strings.HasPrefix(node, part.LocalRelay) })
		entry := SourceReport{SourceReport: s}
		if node, ok := c.exchange.Origin(s.Name); ok {
			entry.Node = string(node)
		}
		if u, ok := upstreams[s.Name]; ok {
			entry.Want = u.Heights[0]
			for _, n := range u.Path {
				entry.Path = append(entry.Path, string(n))
			}
		}
		rep.Sources = append(rep.Sources, entry)
	}
	return rep
}

// ParticipantStatus describes a participant that this node serves.
type ParticipantStatus struct {
	Room      string
	Endpoint  room.EndpointID
	Media     bool // it has a connected media session
	Suspended bool // its socket is lost
	Immovable bool // an encoder, a caller or a chat client, which a drain disconnects
}

// Participants returns the local participants of the rooms that answer before ctx ends.
func (r *Rooms) Participants(ctx context.Context) []ParticipantStatus {
	r.mu.Lock()
	jids := slices.Collect(maps.Keys(r.rooms))
	r.mu.Unlock()
	var all []ParticipantStatus
	for _, jid := range jids {
		r.awaitJoins(ctx, jid)
		found := make(chan []ParticipantStatus, 1)
		err := r.call(ctx, jid, func(c *Conference, _ time.Time) error {
			var local []ParticipantStatus
			for _, p := range c.roster.local {
				if isChatOnly(p.session) || p.occupant() != nil {
					local = append(local, ParticipantStatus{Room: jid, Endpoint: p.endpoint, Immovable: true})
					continue
				}
				if p.guest() == nil { // otherwise its breakout room lists it
					local = append(local, ParticipantStatus{Room: jid, Endpoint: p.endpoint, Media: p.hasMedia(), Suspended: p.isSuspended()})
				}
			}
			found <- local
			return nil
		})
		if err == nil { // a room that has ended in the meantime has no participants
			all = append(all, <-found...)
		}
	}
	return all
}

// AwaitHandOff returns when no other node uses this one as its relay or ingress and others have taken over its
// recordings, after five seconds at the latest.
func (r *Rooms) AwaitHandOff(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, exchange.HandOffTimeout)
	defer cancel()
	for slices.ContainsFunc(r.Reports(ctx), func(room Report) bool { return room.Relaying || room.Recording }) {
		select {
		case <-time.After(part.TickInterval):
		case <-ctx.Done():
			return
		}
	}
}

func (c *Conference) isCapturing() bool {
	for p := range part.All[part.Capturer](&c.Room) {
		if p.IsCapturing() {
			return true
		}
	}
	return false
}
