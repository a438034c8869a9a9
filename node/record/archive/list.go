package archive

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// State is how far a recording has come.
type State string

// The states of a recording.
const (
	Recording State = "recording"
	Storing   State = "storing" // it has ended, and is not yet one file in a store
	Ready     State = "ready"
	Deleting  State = "deleting" // its links have ended, but some of its files are left
)

// Entry describes a recording.
type Entry struct {
	ID string
	// Room is the name as in URLs, such as team/standup. It is empty, like JID, at a node outside the room's regions.
	Room, JID string
	Title     string // empty there too
	State     State
	Started   time.Time
	Duration  time.Duration
	Bytes     int64         // of the video
	Node      identity.Name // that wrote the file
	Foreign   string        // in a listing, the origin of a recording that another cluster has made
	// Copies is nil unless several are kept, because each has heard something that the others missed. The first is the one described above.
	Copies []Copy
}

// Copy is one of several files of a recording.
type Copy struct {
	Tag     string  `json:"copy"`
	Seconds float64 `json:"seconds"`
	Bytes   int64   `json:"bytes"`
}

func listCopies(main reconcile.Copy, copies []reconcile.Copy) (list []Copy) {
	others := reconcile.Beside(main, copies)
	if len(others) == 0 {
		return nil
	}
	for _, c := range slices.Insert(others, 0, main) {
		list = append(list, Copy{c.Tag, c.Duration().Seconds(), c.Bytes})
	}
	return list
}

// describe sums up the copies of one recording, of which there is at least one.
func (a *Archive) describe(copies []reconcile.Copy) Entry {
	best, whole, ok := reconcile.Best(copies)
	if !ok {
		best = slices.MaxFunc(copies, func(a, b reconcile.Copy) int { return cmp.Compare(a.Bytes, b.Bytes) })
	}
	e := Entry{ID: best.ID, State: Storing, Started: best.Started, Duration: best.Duration(), Bytes: best.Bytes, Node: identity.Name(best.Node)}
	switch {
	case slices.ContainsFunc(copies, func(c reconcile.Copy) bool { return c.State == reconcile.Writing }):
		e.State = Recording
		e.Started = slices.MinFunc(copies, func(a, b reconcile.Copy) int { return a.Started.Compare(b.Started) }).Started
		e.Duration = max(0, time.Since(e.Started))
	case whole && best.State == reconcile.Stored && !reconcile.Busy(copies):
		e.State = Ready
	}
	if whole && e.State != Recording {
		e.Copies = listCopies(best, copies)
	}
	if a.cfg.Cluster.Policy().Area(best.Room).Has(a.cfg.Self) {
		local, _, _ := strings.Cut(best.Room, "@")
		tenant, name := mapper.Split(local)
		e.JID = best.Room
		if a.cfg.Title != nil {
			e.Title = mapper.PublicTitle(a.cfg.Title(best.ID))
		}
		e.Room = strings.TrimPrefix(tenant+"/"+name, "/")
	}
	return e
}

// Listing is the recordings of the cluster.
type Listing struct {
	Recordings []Entry // newest first
	Withheld   int     // recordings of rooms whose regions this node is not in
	Unreadable int     // recordings with a file that cannot be read; they are listed only if a record of them can
	Absent     []Absentee
}

// List asks all nodes for their recordings. It fails only if ctx ends.
func (a *Archive) List(ctx context.Context) (Listing, error) {
	s := a.list(ctx, a.cfg.Cluster.Members())
	listing := Listing{Absent: s.absent, Unreadable: len(s.unreadable)}
	for id, copies := range s.byID() {
		e := a.describe(copies)
		e.Foreign = s.foreign[id]
		if s.deleted[id] && e.Foreign == "" {
			e.State = Deleting
		}
		if e.JID == "" {
			s.withheld[id] = nil
			continue
		}
		delete(s.withheld, id)
		listing.Recordings = append(listing.Recordings, e)
	}
	listing.Withheld = len(s.withheld)
	slices.SortFunc(listing.Recordings, func(a, b Entry) int { return cmp.Compare(b.ID, a.ID) })
	return listing, ctx.Err()
}
