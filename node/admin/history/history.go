// Package history searches what the nodes of a cluster have kept, each in its own [seglog.Log]: past calls, and the audit trail.
//
// A search goes to all nodes at once, and merges their records, newest first. Its result names every node with what became of the search there, so
// that a node which is dead, has left, fails, is starting or keeps nothing is never taken for one at which nothing happened.
//
// # Region bindings
//
// The first key of a record is the bare JID of its room, or empty. A node gives a peer no record of a room that the peer may not carry. It says only
// that it has such records in the period, whatever the filter, so the filter reveals nothing of them. A search carries hashes of room names.
package history

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Timeout bounds a search.
const Timeout = 4 * time.Second

// The statuses of a node in a search, besides the member states dead, left and apart.
const (
	OK          = rpc.StatusOK
	Off         = "off"     // it keeps nothing now; what it still has is in the result
	Partial     = "partial" // records that might have matched are damaged, lost or not written yet
	Failed      = rpc.StatusFailed
	Unsupported = rpc.StatusUnsupported // it is still starting
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	rpc.Mux
	Members() []member.Member
	Policy() *binding.Policy
}

// Store is a [seglog.Log], or several that act as one.
type Store interface {
	Search(context.Context, seglog.Query) (seglog.Page, error)
	Stats() seglog.Stats
}

// Service searches one kind of record. A Filter travels to the peers as JSON, and a Record is the value in the log.
type Service[Filter, Record any] struct {
	Path    string // of the RPC route
	Self    identity.Name
	Cluster Cluster
	Store   Store
	Log     *slog.Logger

	// Keeps reports whether this node adds records.
	Keeps func() bool
	// Match returns the test of a record's keys.
	Match func(Filter) func(keys []string) bool
	// Decode, if set, replaces [json.Unmarshal], to leave out what the search has not asked for.
	Decode func(Filter, []byte, *Record) error
}

// Coverage says how much of the cluster's past a search has seen. The responses of the admin API embed it.
type Coverage struct {
	Next     string       `json:"next,omitempty"` // the parameter "before" for older records
	Complete bool         `json:"complete"`       // every node keeps records, has answered in full and withholds nothing
	Nodes    []NodeAnswer `json:"nodes"`
}

// NodeAnswer says whether a node's records are in a result.
type NodeAnswer struct {
	Name     string    `json:"name"`
	Status   string    `json:"status"`
	Oldest   time.Time `json:"oldest,omitzero"`    // the node has nothing that ended earlier
	Evicted  time.Time `json:"evicted,omitzero"`   // the size limit has deleted records up to this time
	Withheld bool      `json:"withheld,omitempty"` // it has records of rooms that are bound to regions without the responding node
}

// Search returns the newest records of the cluster that match. The list is never nil.
func (s *Service[Filter, Record]) Search(ctx context.Context, q Query, filter Filter) ([]Record, Coverage) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	q.Limit = min(max(cmp.Or(q.Limit, DefaultLimit), 1), MaxLimit)
	replies := s.route().AskEach(ctx, s.Cluster.Members(), func(m member.Member) request[Filter] {
		r := request[Filter]{From: q.From, To: q.To, Before: q.Before.at(m.Name), Limit: q.Limit, Filter: filter}
		for _, room := range q.Rooms {
			r.Rooms = append(r.Rooms, hashRoom(room))
		}
		return r
	})

	type placed struct {
		Cursor
		record Record
	}
	var merged []placed
	coverage, more := Coverage{Complete: true}, false
	for _, reply := range replies {
		r := reply.Answer
		if reply.Status != OK {
			r.Status = reply.Status
		}
		coverage.Nodes = append(coverage.Nodes, NodeAnswer{
			Name: string(reply.Node), Status: r.Status, Oldest: r.Oldest, Evicted: r.Evicted, Withheld: r.Withheld,
		})
		coverage.Complete = coverage.Complete && r.Status == OK && !r.Withheld
		more = more || r.More
		for _, f := range r.Records {
			merged = append(merged, placed{Cursor{f.Position, reply.Node}, f.Record})
		}
	}
	slices.SortFunc(coverage.Nodes, func(a, b NodeAnswer) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(merged, func(a, b placed) int { return b.compare(a.Cursor) })
	page := merged[:min(len(merged), q.Limit)]
	if len(page) > 0 && (more || len(merged) > len(page)) {
		coverage.Next = page[len(page)-1].String()
	}
	records := make([]Record, len(page))
	for i, p := range page {
		records[i] = p.record
	}
	return records, coverage
}
