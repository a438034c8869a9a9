package conference

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// recallTimeout is how long the other nodes may take to say again what was said.
const recallTimeout = 5 * time.Second

// occupancy returns what another node needs to go on with p's place in the room, and how much of the room p has been told.
func (c *Conference) occupancy(p *participant) (session.Occupancy, bool) {
	o, in := c.muc.Export(p.jid)
	o.Node, o.Absent, o.Passed = string(c.self), c.absentees(p), c.replica.Passed(p.endpoint)
	others, seen := c.muc.Seen(o.Nick), c.replica.Seen()
	if p.backlog != nil || len(o.Absent) > 0 { // what it missed on its way here, it misses at the next node too
		for _, a := range o.Absent {
			others = append(others, string(a.Endpoint))
		}
		if p.backlog != nil {
			others = append(others, p.backlog.others...)
			maps.Copy(seen, p.backlog.seen)
		}
		others = slices.Compact(slices.Sorted(slices.Values(others)))
	}
	var local []room.EndpointID
	for _, nick := range others {
		if id := room.EndpointID(nick); c.byEndpoint[id] != nil {
			local = append(local, id)
		} else {
			o.Others = append(o.Others, id)
		}
	}
	o.RemoteOthers, o.Others = uint32(len(o.Others)), append(o.Others, local...)
	for node, v := range seen {
		o.Seen = append(o.Seen, session.Part{Node: string(node), Version: v})
	}
	slices.SortFunc(o.Seen, func(a, b session.Part) int {
		if a.Node < b.Node {
			return -1
		}
		return 1
	})
	return o, in
}

// backlog is what an arrival may have missed: what happened between the moment that its value was taken at and now, when it belonged to
// no node that would have told its client.
type backlog struct {
	seen        map[identity.Name]room.ShardVersion // of nodes whose part of the room has not been made up for
	others      []string                            // whom its client lists, but for absentees; nil once it has been told who of them is gone
	afterCrash  bool                                // its node died, which not everybody knows yet
	crashedNode identity.Name                       // that node, "" in a record of an older release
	started     time.Time
	deadline    time.Time // then what has not come is not waited for
}

const (
	// catchUpTimeout is how long the part of a node may take to come that the client was told of and this node does not have.
	catchUpTimeout = 10 * time.Second
	// resumeTimeout is how long those of a node that cannot be reached are there still: their clients may come back for as long.
	resumeTimeout = time.Minute
)

// catchUp begins to make up for what an arrival missed.
func (c *Conference) catchUp(now time.Time, a Arrival) {
	p, o := c.byEndpoint[a.Participant.Endpoint], &a.Participant.Occupancy
	if p == nil || len(o.Seen) == 0 {
		return
	}
	p.backlog = &backlog{seen: make(map[identity.Name]room.ShardVersion, len(o.Seen)), afterCrash: a.AfterCrash, started: now, deadline: now.Add(catchUpTimeout)}
	for _, part := range o.Seen {
		p.backlog.seen[identity.Name(part.Node)] = part.Version
	}
	for node := range c.replica.Seen() {
		if _, told := p.backlog.seen[node]; !told {
			p.backlog.seen[node] = room.ShardVersion{}
		}
	}
	if v, told := p.backlog.seen[a.From]; told { // that it left there is a step
		v.Seq++
		p.backlog.seen[a.From] = v
	}
	absent := make(map[room.EndpointID]time.Time, len(o.Absent))
	for _, x := range o.Absent {
		absent[x.Endpoint] = x.Deadline
	}
	if a.AfterCrash && o.Node != "" {
		p.backlog.crashedNode = identity.Name(o.Node)
		for _, id := range o.Others[min(int(o.RemoteOthers), len(o.Others)):] {
			absent[id] = now.Add(resumeTimeout)
		}
	}
	for _, id := range o.Others {
		if deadline, ok := absent[id]; ok {
			c.await(now, p, id, deadline)
		} else {
			p.backlog.others = append(p.backlog.others, string(id))
		}
	}
	if was, is := string(o.Moderator), c.muc.AutomaticModerator(); was != is && o.Node != "" {
		c.applyMUC(now, c.muc.CatchUp(now, string(p.endpoint), func(nick string) bool { return nick == was || nick == is }))
	}
	c.makeUp(now, p)
}

// makeUp makes up for the parts of the room that have come as far as the client was told of, and, when all have, tells who is gone.
func (c *Conference) makeUp(now time.Time, p *participant) {
	if p.backlog == nil {
		return
	}
	have := c.replica.Seen()
	for node, since := range p.backlog.seen {
		if v, here := have[node]; here && !v.Before(since) {
			delete(p.backlog.seen, node)
			if since.Before(v) {
				c.makeUpFor(now, p, node, since, v)
			}
		} else if here || node == c.self {
			continue
		} else if !slices.Contains(c.reach, node) {
			p.backlog.deadline = p.backlog.started.Add(resumeTimeout)
		} else if !p.backlog.mayHaveCrashed(node) && !slices.Contains(c.others, node) { // it has left the room
			delete(p.backlog.seen, node)
		}
	}
	l := p.backlog
	if len(l.seen) == 0 || !now.Before(l.deadline) {
		p.backlog = nil
	} else if _, awaited := l.seen[l.crashedNode]; !awaited || len(l.seen) > 1 {
		return
	}
	// The dead node's part is not needed for this: its occupants are absentees.
	for _, nick := range l.others {
		c.await(now, p, room.EndpointID(nick), now.Add(maxHandOverGap))
	}
	l.others = nil
}

func (l *backlog) mayHaveCrashed(node identity.Name) bool {
	return l.afterCrash && (l.crashedNode == "" || l.crashedNode == node)
}

// makeUpFor makes up for what happened at one node.
func (c *Conference) makeUpFor(now time.Time, p *participant, node identity.Name, since, until room.ShardVersion) {
	if node == c.self {
		for _, u := range c.replica.Said(since, until) {
			c.applyMUC(now, c.muc.Recall(now, string(p.endpoint), u))
		}
	} else {
		if p.recallDeadlines == nil {
			p.recallDeadlines = make(map[identity.Name]time.Time)
		}
		p.recallDeadlines[node] = now.Add(recallTimeout)
		c.mesh.Send(node, wire.Recall{Room: c.jid, To: p.endpoint, Since: since, Until: until})
	}
	c.applyMUC(now, c.muc.CatchUp(now, string(p.endpoint), func(nick string) bool {
		if r := c.remotes[room.EndpointID(nick)]; r != nil {
			return r.node == node
		}
		return node == c.self
	}))
}

// withhold leaves out what is said by a node to participants that have not been made up for what it said before: it is said to
// them again, in order.
func (c *Conference) withhold(node identity.Name, effects []muc.Effect) []muc.Effect {
	return slices.DeleteFunc(effects, func(e muc.Effect) bool {
		d, ok := e.(muc.Deliver)
		if !ok {
			return false
		}
		p := c.byJID[d.To]
		if p == nil || p.backlog == nil {
			return false
		}
		_, behind := p.backlog.seen[node]
		return behind
	})
}

// lagDue makes up for what has come meanwhile, or is not waited for any longer.
func (c *Conference) lagDue(now time.Time) {
	for _, p := range c.byEndpoint {
		c.makeUp(now, p)
	}
}

// recall says again what own clients said.
func (c *Conference) recall(from identity.Name, f wire.Recall) error {
	if err := c.speaksFor(from, f.To); err != nil {
		return nil //nolint:nilerr // it has moved on, or is not seen yet
	}
	for _, u := range c.replica.Said(f.Since, f.Until) {
		c.mesh.Send(from, wire.Recalled{Room: c.jid, To: f.To, Say: u})
	}
	return nil
}

func (c *Conference) recalled(now time.Time, from identity.Name, f wire.Recalled) error {
	p := c.byEndpoint[f.To]
	if p == nil {
		return nil
	}
	until, asked := p.recallDeadlines[from]
	switch {
	case !asked:
		return fmt.Errorf("%s says again what nobody asked for", from)
	case now.Before(until):
		c.applyMUC(now, c.muc.Recall(now, string(p.endpoint), f.Say))
	}
	return nil
}
