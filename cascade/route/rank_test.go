package route

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func withRole(role wire.Role, s Send) Send {
	f := s.Frame.(wire.Subscribe)
	f.Role = role
	return Send{s.To, f}
}

func request(role wire.Role, nodes ...int) wire.Subscribe {
	return withRole(role, subscribe(9, nodes[0], h(180), nodes...)).Frame.(wire.Subscribe)
}

func (a *subscriberRig) plan(routes ...Route) []Send {
	return a.Reroute(a.now, func(identity.Name) []Route { return routes })
}

// Two nodes each consider the other the ingress. Both refuse, and subscribe directly in the meantime.
func TestNodesDisagree(t *testing.T) {
	a := newSubscriberRig(t)
	a.plan(Route{node(2), wire.RoleIngress}, Route{})
	a.check(a.want(1, 180), withRole(wire.RoleIngress, subscribe(1, 1, h(180), 1, 2, 0)))
	if a.Admit(a.now, request(wire.RoleIngress, 1, 0, 2)) {
		t.Error("a leaf serves its own ingress")
	}
	a.check(a.answer(2, 1, wire.CodeNoRoute), subscribe(2, 1, h(180), 1, 0))
	a.OnFirstPacket(a.now, 2)
	a.check(a.until(minBackoff), withRole(wire.RoleIngress, subscribe(3, 1, h(180), 1, 2, 0)))
	if a.HandleRouted(node(3), wire.Routed{Sub: 3, Path: path(1, 3, 0)}) == nil {
		t.Error("a node other than the ingress set the path")
	}
}

func TestIngressRefusesItsOwnRelay(t *testing.T) {
	a := newSubscriberRig(t)
	a.plan(Route{Via: node(2)}, Route{})
	if a.Admit(a.now, request(wire.RoleIngress, 1, 0, 2)) || !a.Admit(a.now, request(wire.RoleIngress, 1, 0, 3)) {
		t.Error("want node 2 refused and node 3 admitted")
	}
}

// A transit subscription outlives the control connection, and expires unless it is renewed.
func TestTransitLease(t *testing.T) {
	s := NewServing(node(0), "r")
	f := request(wire.RoleTransit, 0, 2, 1)
	renewed := start.Add(renewInterval)
	s.Subscribe(start, node(1), f, origins, direct)
	s.PeerGone(node(1))
	if answer, changes, err := s.Subscribe(renewed, node(1), f, origins, direct); answer.Code != wire.CodeOK || changes != nil || err != nil {
		t.Errorf("renewal: %v, %v, %v", answer, changes, err)
	}
	if ends, _ := s.Expire(start.Add(transitLease)); ends != nil {
		t.Errorf("ended early: %v", ends)
	}
	if ends, _ := s.Expire(renewed.Add(transitLease)); len(ends) != 1 || len(s.peers) != 0 {
		t.Errorf("after the lease: %v, %d peers", ends, len(s.peers))
	}
}
