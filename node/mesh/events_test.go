package mesh

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	eventRoom = "room"

	used, relayA, relayB identity.Name = "uuuuuuuuuu", "aaaaaaaaaa", "bbbbbbbbbb"
)

// eventRig is a room that logs its events, at a node with three peers and no sockets.
type eventRig struct {
	t      *testing.T
	m      *Mesh
	now    time.Time
	seq    uint64
	events []string
}

func newEventRig(t *testing.T) *eventRig {
	r := &eventRig{t: t, now: time.Now(), m: &Mesh{
		self: "self", table: route.NewTable("self"), rooms: make(map[string]*entry),
		client: directory.NewClient("self"), service: directory.NewService(),
	}}
	r.m.bindings.registry = binding.NewRegistry("self", "eu", nil)
	for _, peer := range []identity.Name{used, relayA, relayB} {
		r.setLink(peer, true)
	}
	r.m.Enter(eventRoom, r)
	r.expect("reachable")
	return r
}

func (r *eventRig) Claimed(directory.Answer, []byte) {}
func (r *eventRig) Holders([]identity.Name)          { r.events = append(r.events, "holders") }
func (r *eventRig) Linked(identity.Name)             { r.events = append(r.events, "linked") }
func (r *eventRig) Unlinked(identity.Name)           { r.events = append(r.events, "unlinked") }
func (r *eventRig) Frame(identity.Name, wire.Frame)  { r.events = append(r.events, "frame") }

func (r *eventRig) Reachable(nodes []identity.Name) {
	event := "unreachable"
	if slices.Contains(nodes, used) {
		event = "reachable"
	}
	r.events = append(r.events, event)
}

func (r *eventRig) expect(want string) {
	r.t.Helper()
	got := strings.Join(r.events, " ")
	r.events = nil
	if got != want {
		r.t.Errorf("events %q, want %q", got, want)
	}
}

func (r *eventRig) setLink(peer identity.Name, up bool) {
	r.m.table.Set(r.now, peer, route.Link{Up: up})
	r.m.reachStale = true
	r.m.updateReach(r.now)
}

// setRelay announces a peer's link to the used node.
func (r *eventRig) setRelay(relay identity.Name, up bool) {
	r.seq++
	err := r.m.table.Learn(r.now, relay, wire.LinkState{Seq: r.seq, Rows: []wire.LinkRow{{Node: used, Up: up}}})
	if err != nil {
		r.t.Fatal(err)
	}
	r.setLink(relay, true)
}

func (r *eventRig) receive(from identity.Name, f wire.Frame) {
	err := r.m.handleFrame(from, f, false)
	if err != nil {
		r.t.Fatal(err)
	}
}

// bind binds all rooms to this node's region, which has these peers.
func (r *eventRig) bind(inside ...identity.Name) {
	peers := make(map[identity.Name]binding.Peer)
	for _, peer := range inside {
		peers[peer] = binding.Peer{Region: "eu", Member: true}
	}
	r.m.bindings.registry.Configure(binding.Rules{{Pattern: binding.Pattern("", "*"), Regions: []string{"eu"}}}, nil)
	r.m.bindings.registry.SetPeers(peers)
	r.m.rebind()
}

func TestRoomIsToldAboutANodeFromItsFirstUse(t *testing.T) {
	frame, backup := wire.HistoryRequest{Room: eventRoom}, wire.Backup{Room: eventRoom, Via: used}
	transit := wire.Subscribe{Room: eventRoom, Role: wire.RoleTransit, Path: []identity.Name{relayA, used, "self"}}
	for name, c := range map[string]struct {
		use  func(*eventRig)
		then string
	}{
		"holder":         {func(r *eventRig) { r.m.setHolders(r.m.rooms[eventRoom], []identity.Name{used}) }, " holders"},
		"sender":         {func(r *eventRig) { r.receive(used, frame) }, " frame"},
		"recipient":      {func(r *eventRig) { r.m.Send(used, frame) }, ""},
		"own backup":     {func(r *eventRig) { r.m.Send(relayA, backup) }, ""},
		"peer's backup":  {func(r *eventRig) { r.receive(relayA, backup) }, " frame"},
		"own transit":    {func(r *eventRig) { r.m.Send(relayA, transit) }, ""},
		"peer's transit": {func(r *eventRig) { r.receive(relayA, transit) }, " frame"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newEventRig(t)
			r.setLink(used, false)
			r.m.reportLink(used, Room.Unlinked)
			r.expect("")
			c.use(r)
			r.expect("unreachable" + c.then)
			r.m.Enter(eventRoom, r) // as a follower does that has lost its holders
			r.setLink(used, true)
			r.m.reportLink(used, Room.Linked)
			r.expect("unreachable reachable linked")
		})
	}
}

func TestNewMemberIsIntroducedBeforeItsFirstFrame(t *testing.T) {
	r := newEventRig(t)
	r.setLink(used, false)
	r.m.Enter(eventRoom, r)
	r.setLink(used, true)
	r.expect("unreachable")
	r.receive(used, wire.HistoryRequest{Room: eventRoom})
	r.expect("reachable frame")
}

func TestRelaysConcernARoomOnlyWhileItNeedsOne(t *testing.T) {
	r := newEventRig(t)
	r.m.Send(used, wire.HistoryRequest{Room: eventRoom})
	r.setRelay(relayA, true)
	r.expect("")
	r.setLink(used, false)
	r.expect("reachable")
	r.setLink(relayB, false)
	r.expect("")
	r.setRelay(relayB, true)
	r.setRelay(relayA, false)
	r.setLink(relayB, false)
	r.expect("reachable reachable unreachable")
}

func TestBoundRoomIgnoresOtherMembersOfItsRegion(t *testing.T) {
	r := newEventRig(t)
	r.bind(used, relayA)
	r.expect("reachable")
	r.m.Send(used, wire.HistoryRequest{Room: eventRoom})
	r.bind(used, relayA, relayB)
	r.expect("")
	r.setRelay(relayA, true)
	r.setLink(used, false)
	r.bind(used, relayB)
	r.expect("reachable unreachable")
}

func TestDirectoryServerIsNotUsed(t *testing.T) {
	r := newEventRig(t)
	for range 2 {
		r.m.Hold(eventRoom, 1, nil, false)
		r.receive(used, wire.Holders{Room: eventRoom, Stored: 1})
		r.receive(relayA, wire.Holders{Room: eventRoom, Stored: 1})
		r.expect("frame")
	}
	r.setLink(used, false)
	r.expect("")
}

func TestUsedNodesAreBounded(t *testing.T) {
	r := newEventRig(t)
	for i := range 2 * maxUsed {
		r.receive(used, wire.Backup{Room: eventRoom, Via: identity.Name(fmt.Sprint(i))})
	}
	if len(r.m.rooms[eventRoom].used) > maxUsed {
		t.Errorf("the room uses %d nodes", len(r.m.rooms[eventRoom].used))
	}
}
