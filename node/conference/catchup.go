package conference

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// recallTimeout is how long another node may take to resend missed messages.
	recallTimeout = 5 * time.Second
	// catchUpTimeout is how long this node waits for a shard of the replica that the client has seen and it has not.
	catchUpTimeout = 10 * time.Second
	// resumeTimeout is how long the occupants of an unreachable node stay listed: their clients may resume for that long.
	resumeTimeout = time.Minute
	// maxPromptRefresh is the size of room above which presence is repeated only once a crashed node's client has
	// resumed. That work grows with the square, and would delay the audio of the next arrivals.
	maxPromptRefresh = 50
)

// backlog describes what an arrival may have missed between the export of its state and its adoption, while no node
// was serving its client.
type backlog struct {
	seen        map[identity.Name]room.ShardVersion // what the client has seen of the shards that are not replayed yet
	others      []string                            // the occupants it lists, except absentees; nil once it knows who has left
	afterCrash  bool                                // its node crashed, which not every node knows yet
	crashedNode identity.Name
	started     time.Time
	deadline    time.Time // when missing shards are given up
}

func (b *backlog) mayHaveCrashed(node identity.Name) bool {
	return b.afterCrash && b.crashedNode == node
}

// catchUp replays to an arrival the presence and messages that it missed during its hand-over.
type catchUp struct {
	*core
	part.Base
	lobby     *waitingRoom
	absentees *absentees
}

// roomView is the state of the room that a client has seen. The exported values share its lists, so they must not change.
type roomView struct {
	others       []room.EndpointID // those at other nodes first
	remoteOthers uint32
	moderatorSum uint32
	seen         []session.Part
}

// currentView returns the view of every local client that has missed nothing. It is valid during the current event.
func (c *catchUp) currentView() roomView {
	return c.newView(c.MUC.VisibleNicks(), c.Replica.ShardVersions())
}

func (c *catchUp) newView(nicks []string, seen room.Vector) roomView {
	v := roomView{others: make([]room.EndpointID, 0, len(nicks)), moderatorSum: c.MUC.ModeratorSum()}
	var local []room.EndpointID
	for _, nick := range nicks {
		if id := room.EndpointID(nick); c.roster.local[id] != nil {
			local = append(local, id)
		} else {
			v.others = append(v.others, id)
		}
	}
	v.remoteOthers = uint32(len(v.others))
	v.others = append(v.others, local...)
	for node, version := range seen {
		v.seen = append(v.seen, session.Part{Node: string(node), Version: version})
	}
	slices.SortFunc(v.seen, func(a, b session.Part) int { return cmp.Compare(a.Node, b.Node) })
	return v
}

// hasOwnView reports whether p's client may have missed something, or lists occupants that no node serves.
func (c *catchUp) hasOwnView(p *participant) bool {
	return p.backlog != nil || len(c.absentees.listedBy(p)) > 0
}

// exportOccupancy returns what another node needs to continue p's occupancy, including how much of the room p has seen.
// view is [catchUp.currentView]. It returns false if p is no occupant.
func (c *catchUp) exportOccupancy(p *participant, view roomView) (session.Occupancy, bool) {
	o, present := c.MUC.Export(p.jid)
	o.Node = string(c.Self)
	o.Absent = c.absentees.listedBy(p)
	o.Passed = c.Replica.PassedRestrictions(p.endpoint)
	o.Lobby = c.lobby.Export(p.jid)
	o.HostKey = c.roster.hostKeys[p.jid].Export()
	if p.backlog != nil || len(o.Absent) > 0 { // what it missed on its way here is still missing at the next node
		others, seen := c.MUC.VisibleNicks(), c.Replica.ShardVersions()
		for _, a := range o.Absent {
			others = append(others, string(a.Endpoint))
		}
		if p.backlog != nil {
			others = append(others, p.backlog.others...)
			maps.Copy(seen, p.backlog.seen)
		}
		view = c.newView(slices.Compact(slices.Sorted(slices.Values(others))), seen)
	}
	o.Others = view.others
	o.RemoteOthers = view.remoteOthers
	o.Seen = view.seen
	o.ModeratorSum = view.moderatorSum
	if p.needsPresence {
		o.ModeratorSum++ // the next node refreshes it
	}
	return o, present
}

func seenShards(o *session.Occupancy) room.Vector {
	seen := make(room.Vector, len(o.Seen))
	for _, part := range o.Seen {
		seen[identity.Name(part.Node)] = part.Version
	}
	return seen
}

// start begins the replay for an arrival.
func (c *catchUp) start(now time.Time, a Arrival) {
	p, o := c.roster.local[a.Participant.Endpoint], &a.Participant.Occupancy
	if p == nil || len(o.Seen) == 0 {
		return
	}
	seen := seenShards(o)
	for node := range c.Replica.ShardVersions() {
		if _, ok := seen[node]; !ok {
			seen[node] = room.ShardVersion{}
		}
	}
	if v, ok := seen[a.From]; ok { // its own departure is one more operation there
		v.Seq++
		seen[a.From] = v
	}
	p.backlog = &backlog{seen: seen, afterCrash: a.AfterCrash, started: now, deadline: now.Add(catchUpTimeout)}
	absent := make(map[room.EndpointID]time.Time, len(o.Absent))
	for _, x := range o.Absent {
		absent[x.Endpoint] = x.Deadline
	}
	if a.AfterCrash {
		p.backlog.crashedNode = identity.Name(o.Node)
		for _, id := range o.Others[min(int(o.RemoteOthers), len(o.Others)):] {
			absent[id] = now.Add(resumeTimeout)
		}
	}
	for _, id := range o.Others {
		if deadline, ok := absent[id]; ok {
			c.absentees.await(now, p, id, deadline)
		} else {
			p.backlog.others = append(p.backlog.others, string(id))
		}
	}
	// Roles are in no shard. After a crash the client may also have been told of some that its standby record lacks.
	refresh := a.AfterCrash || o.ModeratorSum != c.MUC.ModeratorSum()
	if refresh {
		p.needsPresence = a.AfterCrash && len(o.Others) > maxPromptRefresh
		c.refreshPresence(now, p, o.Others)
	}
	c.advance(now, p, refresh)
	if p.backlog != nil {
		c.announceKnownDepartures(now, p)
	}
}

// refreshPresence repeats everybody's presence. While p.needsPresence, it leaves out those whom the client lists.
func (c *catchUp) refreshPresence(now time.Time, p *participant, listed []room.EndpointID) {
	c.Effects.ApplyMUC(now, c.MUC.CatchUp(now, string(p.endpoint), func(nick string) bool {
		return !p.needsPresence || nick == string(p.endpoint) || !slices.Contains(listed, room.EndpointID(nick))
	}))
}

// announceKnownDepartures does not wait for missing shards, because p may move on to a node that never knew of the departures.
func (c *catchUp) announceKnownDepartures(now time.Time, p *participant) {
	var departed, others []string
	for _, nick := range p.backlog.others {
		if c.Replica.Departed(room.EndpointID(nick)) {
			departed = append(departed, nick)
		} else {
			others = append(others, nick)
		}
	}
	p.backlog.others = others
	c.Effects.ApplyMUC(now, c.MUC.AnnounceDepartures(now, string(p.endpoint), departed))
}

func (c *catchUp) Next(time.Time) time.Time {
	return c.roster.earliestOf(func(p *participant) time.Time {
		if p.backlog == nil {
			return time.Time{}
		}
		return p.backlog.deadline
	})
}

// Tick replays the shards that have arrived in the meantime, and gives up on those that are overdue.
func (c *catchUp) Tick(now time.Time) {
	for _, p := range c.roster.local {
		if p.needsPresence && !p.isSuspended() {
			p.needsPresence = false
			c.refreshPresence(now, p, nil)
		}
		c.advance(now, p, false)
	}
}

// advance replays the shards in which this node has caught up with p's client. After the last one it reports who has left.
func (c *catchUp) advance(now time.Time, p *participant, hasPresence bool) {
	b := p.backlog
	if b == nil {
		return
	}
	have := c.Replica.ShardVersions()
	for node, since := range b.seen {
		version, known := have[node]
		switch {
		case known && !version.Before(since):
			delete(b.seen, node)
			if since.Before(version) {
				c.replayMessages(now, p, node, since, version)
				if !hasPresence {
					c.replayPresence(now, p, node)
				}
			}
		case known || node == c.Self:
		case !c.Peers.IsReachable(node):
			b.deadline = b.started.Add(resumeTimeout)
		// A node that has just fallen silent is no holder either, and still seems reachable through the others.
		case !b.mayHaveCrashed(node) && !c.Peers.IsHolder(node) && c.cfg.Mesh.Direct(node): // the node has left the room
			delete(b.seen, node)
		}
	}
	if len(b.seen) == 0 || !now.Before(b.deadline) {
		p.backlog = nil
	} else if _, awaited := b.seen[b.crashedNode]; !awaited || len(b.seen) > 1 {
		return
	}
	// This step does not need the crashed node's shard: its occupants are absentees.
	for _, nick := range b.others {
		c.absentees.await(now, p, room.EndpointID(nick), now.Add(maxHandOverGap))
	}
	b.others = nil
}

// replayMessages replays what was said at one node.
func (c *catchUp) replayMessages(now time.Time, p *participant, node identity.Name, since, until room.ShardVersion) {
	if node == c.Self {
		for _, u := range c.Replica.MessagesBetween(since, until) {
			c.Effects.ApplyMUC(now, c.MUC.ReplayGroupchat(now, string(p.endpoint), u))
		}
	} else {
		if p.recallDeadlines == nil {
			p.recallDeadlines = make(map[identity.Name]time.Time)
		}
		p.recallDeadlines[node] = now.Add(recallTimeout)
		c.Peers.Send(node, wire.ReplayRequest{Room: c.JID, To: p.endpoint, Since: since, Until: until})
	}
}

func (c *catchUp) replayPresence(now time.Time, p *participant, node identity.Name) {
	c.Effects.ApplyMUC(now, c.MUC.CatchUp(now, string(p.endpoint), func(nick string) bool {
		if r := c.roster.remote[room.EndpointID(nick)]; r != nil {
			return r.node == node
		}
		return node == c.Self && nick != string(p.endpoint)
	}))
}

// withhold drops the deliveries of a node's message to participants that still miss its earlier messages. The replay
// delivers all of them in order.
func (c *catchUp) withhold(node identity.Name, effects []muc.Effect) []muc.Effect {
	return slices.DeleteFunc(effects, func(e muc.Effect) bool {
		d, ok := e.(muc.Deliver)
		if !ok {
			return false
		}
		p := c.roster.byJID[d.To]
		if p == nil || p.backlog == nil {
			return false
		}
		_, behind := p.backlog.seen[node]
		return behind
	})
}

// handleRecall resends the local clients' messages for an arrival at another node.
func (c *catchUp) handleRecall(from identity.Name, f wire.ReplayRequest) {
	if c.roster.checkServedBy(from, f.To) != nil {
		return // it has moved on, or has not appeared here yet
	}
	for _, u := range c.Replica.MessagesBetween(f.Since, f.Until) {
		c.Peers.Send(from, wire.ReplayReply{Room: c.JID, To: f.To, Say: u})
	}
}

func (c *catchUp) handleRecalled(now time.Time, from identity.Name, f wire.ReplayReply) error {
	p := c.roster.local[f.To]
	if p == nil {
		return nil
	}
	deadline, requested := p.recallDeadlines[from]
	switch {
	case !requested:
		return fmt.Errorf("%s resent an unrequested message", from)
	case now.Before(deadline):
		c.Effects.ApplyMUC(now, c.MUC.ReplayGroupchat(now, string(p.endpoint), f.Say))
	}
	return nil
}
