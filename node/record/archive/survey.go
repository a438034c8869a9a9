package archive

import (
	"context"
	"io"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
)

const (
	roundTripAllowance = time.Second

	// failed is the status of a live node that did not answer in full.
	failed = rpc.StatusFailed
)

// Absentee is a node that may have more than the answer says.
type Absentee struct {
	Node   identity.Name
	Status string // failed, or the member's state: dead, left or apart
}

// survey is the answers of some nodes to one task.
type survey struct {
	copies   []reconcile.Copy
	deleted  map[string]bool
	withheld map[string][]identity.Name // by ID, the nodes that withhold it
	inside   []identity.Name            // the nodes that may carry a withheld recording
	writing  bool
	revoked  bool
	absent   []Absentee
	ownError string // why this node's store is missing

	foreign    map[string]string        // by ID, the origin of a recording that is another cluster's
	unreadable map[string]string        // by ID, why a file of the recording cannot be read
	failures   map[identity.Name]string // of the nodes that have answered with one
	removed    bool
}

// silent returns the live peers that did not answer.
func (s survey) silent(self identity.Name) (names []identity.Name) {
	for _, n := range s.absent {
		if n.Status == failed && n.Node != self {
			names = append(names, n.Node)
		}
	}
	return names
}

func (s survey) byID() map[string][]reconcile.Copy {
	recordings := make(map[string][]reconcile.Copy)
	for _, c := range s.copies {
		recordings[c.ID] = append(recordings[c.ID], c)
	}
	return recordings
}

// find asks all nodes for their copies of a recording. If none has any and a store has failed, it asks again with a longer timeout.
func (a *Archive) find(ctx context.Context, id string) (survey, error) {
	return a.findFor(ctx, query{id: id})
}

func (a *Archive) findFor(ctx context.Context, q query) (survey, error) {
	s, err := a.survey(ctx, task{Op: opFind, ID: q.id, Holder: q.holder}, nil)
	isEmpty := len(s.copies)+len(s.withheld)+len(s.deleted) == 0
	isIncomplete := s.ownError != "" || len(s.silent(a.cfg.Self)) > 0
	if err == nil && isEmpty && isIncomplete {
		return a.askAll(ctx, a.cfg.Cluster.Members(), task{Op: opFind, ID: q.id, Holder: q.holder, Patient: true}, nil), ctx.Err()
	}
	return s, err
}

// findToSettle always waits for this node's store, which a job cannot do without.
func (a *Archive) findToSettle(ctx context.Context, id string) (survey, error) {
	own := a.perform(ctx, task{Op: opFind, From: a.cfg.Self, ID: id, Patient: true})
	return a.survey(ctx, task{Op: opFind, ID: id}, &own)
}

func (a *Archive) survey(ctx context.Context, t task, own *reply) (survey, error) {
	if err := a.surveys.acquire(ctx); err != nil {
		return survey{}, err
	}
	defer a.surveys.release()
	return a.askAll(ctx, a.cfg.Cluster.Members(), t, own), ctx.Err()
}

// list asks the members, which include this node, for all their copies.
func (a *Archive) list(ctx context.Context, members []member.Member) survey {
	own := a.perform(ctx, task{Op: opList, From: a.cfg.Self})
	t := task{Op: opList}
	if own.Failure == "" {
		t.Digest = own.Digest
	}
	return a.askAll(ctx, members, t, &own)
}

// askAll has the members perform a task at once. own is this node's reply, if it is known already.
func (a *Archive) askAll(ctx context.Context, members []member.Member, t task, own *reply) survey {
	t.From = a.cfg.Self
	replies := make([]reply, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		switch {
		case m.Self && own != nil:
			replies[i] = *own
		case m.Self:
			all.Go(func() { replies[i] = a.perform(ctx, t) })
		case m.State == member.Alive:
			all.Go(func() { replies[i] = a.ask(ctx, m, t) })
		}
	}
	all.Wait()
	s := survey{
		deleted: make(map[string]bool), withheld: make(map[string][]identity.Name),
		foreign: make(map[string]string), unreadable: make(map[string]string), failures: make(map[identity.Name]string),
	}
	for i, m := range members {
		s.add(m, replies[i])
	}
	return s
}

func (s *survey) add(m member.Member, r reply) {
	switch {
	case !m.Self && m.State != member.Alive:
		s.absent = append(s.absent, Absentee{m.Name, m.State.String()})
	case r.Failure != "":
		s.absent = append(s.absent, Absentee{m.Name, failed})
	}
	if m.Self {
		s.ownError = r.Failure
	}
	if r.Failure != "" && !r.unanswered {
		s.failures[m.Name] = r.Failure
	}
	maps.Copy(s.foreign, r.Foreign)
	maps.Copy(s.unreadable, r.Unreadable)
	for _, c := range r.Copies {
		c.Holder = string(m.Name)
		if c.Valid() {
			s.copies = append(s.copies, c)
		}
	}
	for _, id := range r.Deleted {
		s.deleted[id] = true
	}
	for _, id := range r.Withheld {
		s.withheld[id] = append(s.withheld[id], m.Name)
	}
	s.inside = append(s.inside, r.Inside...)
	s.writing = s.writing || r.Writing
	s.revoked = s.revoked || r.Revoked
	s.removed = s.removed || r.Removed
}

func (a *Archive) ask(ctx context.Context, m member.Member, t task) reply {
	r, err := a.fetchReply(ctx, m, t)
	if err != nil {
		r = reply{Failure: err.Error(), unanswered: true}
	}
	if r.Failure != "" {
		a.cfg.Log.Debug("a node did not answer a question about recordings", "node", string(m.Name), "error", r.Failure)
	}
	return r
}

func (a *Archive) fetchReply(ctx context.Context, m member.Member, t task) (reply, error) {
	allowance := roundTripAllowance
	if t.Op == opList {
		allowance = listTimeout / 2
	}
	route := rpc.Route[task, reply]{Path: routePath, Timeout: t.timeout() + allowance, Peers: a.cfg.Cluster}
	return route.Ask(ctx, m, t)
}

func ipOrigin(scheme string, m member.Member, port uint16) string {
	return scheme + "://" + netip.AddrPortFrom(m.Addr.Addr().Unmap(), port).String()
}

func (a *Archive) origin(m member.Member) string {
	if a.cfg.Origin != nil {
		m.URL = a.cfg.Origin(m)
	}
	return strings.TrimSuffix(m.URL, "/")
}

// membersNamed returns the members with those names.
func (a *Archive) membersNamed(names ...identity.Name) []member.Member {
	return slices.DeleteFunc(a.cfg.Cluster.Members(), func(m member.Member) bool { return !slices.Contains(names, m.Name) })
}

// open reads a file of a copy from an offset on, from this node if it is among those that hold the copy.
func (a *Archive) open(ctx context.Context, copies []reconcile.Copy, r catalog.Record, kind catalog.Kind, offset int64) (content io.ReadCloser, err error) {
	var holders []identity.Name
	for _, c := range copies {
		if c.Tag == r.Tag {
			holders = append(holders, identity.Name(c.Holder))
		}
	}
	err = ErrNotFound
	if slices.Contains(holders, a.cfg.Self) {
		content, err = a.openOwn(ctx, r, kind, offset)
	}
	for _, m := range a.membersNamed(holders...) {
		if err != nil && !m.Self && m.State == member.Alive {
			read := task{Op: opRead, ID: r.ID, Tag: r.Tag, Kind: kind, Offset: offset}
			content, err = rpc.Post(ctx, a.cfg.Cluster, m, routePath, read)
		}
	}
	return content, err
}

func (a *Archive) openOwn(ctx context.Context, r catalog.Record, kind catalog.Kind, offset int64) (io.ReadCloser, error) {
	file, err := a.spool.Open(r, kind)
	if err != nil {
		return a.store().Open(ctx, r.ID, r.Tag, kind, offset)
	}
	if _, err := file.Seek(offset, io.SeekStart); err != nil {
		_ = file.Close() // it was only read
		return nil, err
	}
	return file, nil
}
