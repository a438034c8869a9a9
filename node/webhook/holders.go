package webhook

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	// holdersVersion is the first protocol version with the route for holders.
	holdersVersion = 19
	// warmUp is how long a new directory server may lack leases: holders renew them that often.
	warmUp = 10 * time.Second
)

// listing holds the holders of each room.
type listing = map[string][]identity.Name

func (s *Service) holdersRoute() rpc.Route[[]string, listing] {
	return rpc.Route[[]string, listing]{
		Path: "/v1/room-holders", Timeout: askTimeout, Peers: s.cfg.Cluster, Handler: s.listHolders,
	}
}

// ServeHolders answers as a directory server, also while webhooks are off.
func (s *Service) ServeHolders(mux rpc.Mux) { s.holdersRoute().Serve(mux) }

func (s *Service) listHolders(_ context.Context, from identity.Name, rooms []string) (listing, error) {
	policy, holders := s.cfg.Cluster.Policy(), listing{}
	for _, room := range rooms[:min(len(rooms), maxBatch)] {
		if policy.Area(room).Has(from) {
			holders[room] = s.cfg.Holders(room)
		}
	}
	return holders, nil
}

// lookUp returns the holders of those rooms for which all directory servers have answered.
func (s *Service) lookUp(ctx context.Context, questions []question) listing {
	alive := s.cfg.Cluster.Alive()
	rooms := make(map[identity.Name][]string)
	unanswered := make(map[string]int) // by room
	for _, q := range questions {
		if unanswered[q.room] > 0 {
			continue
		}
		for _, m := range serversOf(q.room, alive, s.cfg.Cluster.Policy()) {
			rooms[m.Name] = append(rooms[m.Name], q.room)
			unanswered[q.room]++
		}
	}
	servers := slices.DeleteFunc(alive, func(m member.Member) bool { return rooms[m.Name] == nil })
	holders := listing{}
	for _, r := range s.holdersRoute().AskEach(ctx, servers, func(m member.Member) []string { return rooms[m.Name] }) {
		for _, room := range rooms[r.Node] {
			listed, ok := r.Answer[room]
			if ok {
				holders[room] = append(holders[room], listed...)
				unanswered[room]--
			}
		}
	}
	maps.DeleteFunc(holders, func(room string, _ []identity.Name) bool { return unanswered[room] > 0 })
	return holders
}

// serversOf returns a room's directory servers, or none if they cannot tell who holds it.
func serversOf(room string, alive []member.Member, policy *binding.Policy) (servers []member.Member) {
	area := policy.Area(room)
	var names []identity.Name
	for _, m := range alive {
		if area.Has(m.Name) {
			names = append(names, m.Name)
		}
	}
	names = directory.Servers(room, names)
	for _, m := range alive {
		if slices.Contains(names, m.Name) {
			servers = append(servers, m)
		}
	}
	isOutdated := func(m member.Member) bool { return m.Newest < holdersVersion }
	isWarm := func(m member.Member) bool { return time.Since(time.UnixMilli(int64(m.Started))) >= warmUp }
	if slices.ContainsFunc(servers, isOutdated) || !slices.ContainsFunc(servers, isWarm) {
		return nil
	}
	return servers
}
