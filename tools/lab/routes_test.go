//go:build lab && linux

package lab_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// rooms fetches every node's view of a room.
func (m *mesh) rooms(ctx context.Context, room string) (map[string]lab.RoomStatus, error) {
	rooms := map[string]lab.RoomStatus{}
	var errs []error
	for _, n := range m.cluster.Members {
		status, err := n.Room(ctx, room)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		rooms[n.Name] = status
	}
	return rooms, errors.Join(errs...)
}

func source(ctx context.Context, node *lab.Member, room, name string) (lab.SourceStatus, error) {
	status, err := node.Room(ctx, room)
	if err != nil {
		return lab.SourceStatus{}, err
	}
	return status.Source(name)
}

// detourBudget is how many of the six directed links between three nodes a test may find avoided. The nodes count outages
// themselves, so without a budget false outages would excuse any number of detours.
const detourBudget = 2

// mayDetour reports whether a subscriber has a reason to avoid its link to an origin. A machine that stalls for 100 ms stalls the
// emulated links too, and nodes must treat that as an outage. The long tier has a quiet machine and accepts no detour.
func (m *mesh) mayDetour(subscriber, origin *lab.Member) bool {
	l, err := subscriber.Link(m.Context(), origin)
	if err != nil || l.Outages == 0 || tier.Long() {
		return false
	}
	if link := origin.Region + ">" + subscriber.Region; !slices.Contains(m.detours, link) {
		m.detours = append(m.detours, link)
	}
	return true
}

func (m *mesh) checkDetourBudget() error {
	if len(m.detours) > detourBudget {
		return fmt.Errorf("outages excuse detours around %v, and the budget is %d links", m.detours, detourBudget)
	}
	return nil
}

// checkRoutes checks that all nodes agree on a room, and that each receives every source once: directly, unless
// [mesh.mayDetour] excuses a detour.
func (m *mesh) checkRoutes(room string) {
	m.Helper()
	excused := len(m.detours)
	if err := lab.Eventually(m.Context(), 10*time.Second, func(ctx context.Context) error {
		m.detours = m.detours[:excused] // only the last poll counts
		rooms, err := m.rooms(ctx, room)
		if err != nil {
			return err
		}
		errs := []error{m.checkAgreement(rooms)}
		for _, v := range m.people {
			for _, kind := range []string{"a0", "v0"} {
				errs = append(errs, m.checkSource(rooms, m.cluster.Member(v.home), v.endpoint+"-"+kind))
			}
		}
		return errors.Join(append(errs, m.checkDetourBudget())...)
	}); err != nil {
		m.Error(err)
	}
}

func (m *mesh) checkAgreement(rooms map[string]lab.RoomStatus) error {
	first := m.cluster.Members[0]
	sequencer := rooms[first.Name].Sequencer
	for _, node := range m.cluster.Members {
		status := rooms[node.Name]
		if status.Sequencer != sequencer || sequencer == "" {
			return fmt.Errorf("the sequencer is %q at %s and %q at %s", status.Sequencer, node.Region, sequencer, first.Region)
		}
		if len(status.Nodes) != len(rooms) || len(status.Participants) != len(m.people) {
			return fmt.Errorf("%s knows %d nodes and %d participants, want %d and %d", node.Region, len(status.Nodes), len(status.Participants), len(rooms), len(m.people))
		}
	}
	return nil
}

func (m *mesh) checkSource(rooms map[string]lab.RoomStatus, origin *lab.Member, name string) error {
	sources, senders := map[string]lab.SourceStatus{}, map[string][]string{}
	for _, node := range m.cluster.Members {
		s, err := rooms[node.Name].Source(name)
		if err != nil {
			return fmt.Errorf("%s: %w", node.Region, err)
		}
		sources[node.Name] = s
		for _, to := range s.RelayedTo {
			senders[to] = append(senders[to], node.Name)
		}
	}
	for _, node := range m.cluster.Members {
		s := sources[node.Name]
		if node == origin {
			if s.Node != origin.Name || s.Upstream != "" || len(s.Path) > 1 || len(senders[node.Name]) > 0 {
				return fmt.Errorf("%s does not originate %s: %+v, and %v send it", node.Region, name, s, m.regions(senders[node.Name]))
			}
			continue
		}
		path := []string{origin.Name, node.Name}
		if s.Upstream != origin.Name && m.mayDetour(node, origin) {
			path = []string{origin.Name, s.Upstream, node.Name}
		}
		upstream := path[len(path)-2]
		if s.Node != origin.Name || s.Upstream != upstream || !slices.Equal(s.Path, path) || !slices.Equal(senders[node.Name], []string{upstream}) {
			return fmt.Errorf("%s subscribes to %s of %s at %q with the path %v, and %v send it; want the path %v",
				node.Region, name, m.cluster.Region(s.Node), m.cluster.Region(s.Upstream), m.regions(s.Path), m.regions(senders[node.Name]), m.regions(path))
		}
	}
	return nil
}

func (m *mesh) regions(names []string) (regions []string) {
	for _, n := range names {
		regions = append(regions, m.cluster.Region(n))
	}
	return regions
}
