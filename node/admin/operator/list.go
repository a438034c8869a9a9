package operator

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
)

// roomsAtOnce is how many rooms a node wakes before it looks whether the page is full.
const roomsAtOnce = 128

// pageRequest asks a node for its shares of the first rooms whose names follow After.
type pageRequest struct {
	From  identity.Name `json:"from"`
	After string        `json:"after,omitempty"`
	Limit int           `json:"limit,omitempty"` // of rooms
}

type page struct {
	Shares   []conference.Share `json:"shares,omitempty"` // sorted by room
	More     bool               `json:"more,omitempty"`
	Partial  bool               `json:"partial,omitempty"` // a room is missing
	Withheld int                `json:"withheld,omitempty"`
}

func (s *Service) page(ctx context.Context, q pageRequest) *page {
	p, policy := new(page), s.Cluster.Policy()
	names := slices.DeleteFunc(s.Rooms.Names(), func(name string) bool {
		if q.From != s.Self && !policy.Area(name).Has(q.From) {
			p.Withheld++
			return true
		}
		return name <= q.After
	})
	for chunk := range slices.Chunk(names, roomsAtOnce) {
		shares, complete := s.Rooms.Shares(ctx, chunk)
		p.Partial = p.Partial || !complete
		for _, share := range shares {
			if len(p.Shares) >= q.Limit {
				p.More = true
				return p
			}
			p.Shares = append(p.Shares, share)
		}
	}
	return p
}

// holding is what one node has said of its rooms.
type holding struct {
	page
	status string
}

func (s *Service) fetch(ctx context.Context, m member.Member, after string, limit int) holding {
	r, status := s.ask(ctx, m, task{List: &pageRequest{From: s.Self, After: after, Limit: limit}})
	if status != answered {
		return holding{status: status}
	}
	if r.Page.Partial {
		status = partial
	}
	return holding{*r.Page, status}
}

func (h holding) last() string { return h.Shares[len(h.Shares)-1].Room }

// List returns at most limit rooms of the cluster whose names follow after.
func (s *Service) List(ctx context.Context, after string, limit int) admin.ClusterRooms {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	nodes := s.members()
	list := admin.ClusterRooms{Complete: true, Rooms: []admin.ClusterRoom{}}
	rooms, encrypted := make(map[string][]admin.Occupant), make(map[string]bool)
	for i, h := range each(nodes, func(m member.Member) holding { return s.fetch(ctx, m, after, limit) }) {
		node := string(nodes[i].Name)
		list.Nodes = append(list.Nodes, admin.NodeAnswer{Name: node, Status: h.status, Withheld: h.Withheld})
		list.Complete = list.Complete && h.status == answered && h.Withheld == 0
		if h.More && len(h.Shares) > 0 { // this node's share of any later room is still unknown
			list.Next = min(cmp.Or(list.Next, h.last()), h.last())
		}
		for _, share := range h.Shares {
			encrypted[share.Room] = encrypted[share.Room] || share.Encrypted
			for j, id := range slices.Concat(share.Moderators, share.Others) {
				rooms[share.Room] = append(rooms[share.Room], admin.Occupant{ID: id, Node: node, Moderator: j < len(share.Moderators)})
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(rooms)) {
		if list.Next != "" && name > list.Next {
			break
		}
		if len(list.Rooms) == limit {
			list.Next = list.Rooms[limit-1].Name
			break
		}
		all := rooms[name]
		slices.SortStableFunc(all, func(a, b admin.Occupant) int { return cmp.Compare(a.ID, b.ID) })
		all = slices.CompactFunc(all, func(a, b admin.Occupant) bool { return a.ID == b.ID }) // it has moved between two answers
		list.Rooms = append(list.Rooms, admin.ClusterRoom{Name: name, Encrypted: encrypted[name], Participants: all})
	}
	return list
}
