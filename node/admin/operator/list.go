package operator

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

// roomsAtOnce is how many rooms a node wakes before it looks whether the page is full.
const roomsAtOnce = 128

// pageRequest asks a node for its shares of the first rooms whose names follow After.
type pageRequest struct {
	From  identity.Name `json:"from"` // only sent: the certificate names the caller
	After string        `json:"after,omitempty"`
	Limit int           `json:"limit,omitempty"` // of rooms
}

type page struct {
	Shares   []conference.Share `json:"shares,omitempty"` // sorted by room
	More     bool               `json:"more,omitempty"`
	Partial  bool               `json:"partial,omitempty"` // a room is missing
	Withheld int                `json:"withheld,omitempty"`
}

func (s *Service) page(ctx context.Context, from identity.Name, q pageRequest) *page {
	p, policy := new(page), s.Cluster.Policy()
	names := slices.DeleteFunc(s.Rooms.Names(), func(name string) bool {
		if from != s.Self && !policy.Area(name).Has(from) {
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

// holding is one node's page of rooms, with the node's status.
type holding struct {
	page
	status string
}

func holdingOf(r rpc.Reply[reply]) holding {
	switch p := r.Answer.Page; {
	case r.Status != rpc.StatusOK:
		return holding{status: r.Status}
	case p == nil:
		return holding{status: rpc.StatusFailed}
	case p.Partial:
		return holding{*p, statusPartial}
	default:
		return holding{*p, rpc.StatusOK}
	}
}

func (h holding) last() string { return h.Shares[len(h.Shares)-1].Room }

// List returns at most limit rooms of the cluster whose names follow after.
func (s *Service) List(ctx context.Context, after string, limit int) admin.ClusterRooms {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request := task{List: &pageRequest{From: s.Self, After: after, Limit: limit}}
	list := admin.ClusterRooms{Complete: true, Rooms: []admin.ClusterRoom{}}
	rooms, encrypted := make(map[string][]admin.Occupant), make(map[string]bool)
	for _, r := range s.route().AskAll(ctx, s.members(), request) {
		node := string(r.Node)
		h := holdingOf(r)
		list.Nodes = append(list.Nodes, admin.NodeAnswer{Name: node, Status: h.status, Withheld: h.Withheld})
		list.Complete = list.Complete && h.status == rpc.StatusOK && h.Withheld == 0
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
